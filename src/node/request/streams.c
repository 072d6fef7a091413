/* Keeps the long uses in a list under a mutex. A list is fast enough, because it is searched only
 * once for each part, and a part has 1 MiB of data. */
#include "node/request/streams.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"

struct long_uses {
    pthread_mutex_t mutex;
    struct long_use *first;
    unsigned count;
    size_t kept_size; /* bytes that all uses keep */
};

QH_RESULT long_uses_new(struct long_uses **ret_uses)
{
    struct long_uses *uses = calloc(1, sizeof *uses);

    if (uses == NULL) {
        return QH_ENOMEM;
    }
    if (pthread_mutex_init(&uses->mutex, NULL) != 0) {
        free(uses);
        return QH_ESYSTEM;
    }
    *ret_uses = uses;
    return QH_OK;
}

static void use_free(struct long_use *use)
{
    if (use != NULL) {
        mech_long_free(use->state);
        free(use);
    }
}

/* ---- with the mutex ---- */

/* Return the link to the use, or the end of the list if the use is not there. */
static struct long_use **find(struct long_uses *uses, const uint8_t *client, const uint8_t *id)
{
    struct long_use **at = &uses->first;

    while (*at != NULL && (memcmp((*at)->client, client, CLIENT_ID_SIZE) != 0 ||
                           memcmp((*at)->id, id, LONG_USE_ID_SIZE) != 0)) {
        at = &(*at)->next;
    }
    return at;
}

static struct long_use *take_out(struct long_uses *uses, struct long_use **at)
{
    struct long_use *use = *at;

    *at = use->next;
    uses->count--;
    uses->kept_size -= use->kept_size;
    return use;
}

/* Remove the idle uses and return them as a list, which the caller frees. */
static struct long_use *take_idle(struct long_uses *uses, uint64_t now_ms, uint64_t idle_ms)
{
    struct long_use *idle = NULL;

    for (struct long_use **at = &uses->first; *at != NULL;) {
        if (!(*at)->taken && now_ms > (*at)->used_ms + idle_ms) {
            struct long_use *use = take_out(uses, at);

            use->next = idle;
            idle = use;
        } else {
            at = &(*at)->next;
        }
    }
    return idle;
}

static bool has_room(const struct long_uses *uses, const struct long_use *wanted)
{
    unsigned count = 0;

    for (const struct long_use *use = uses->first; use != NULL; use = use->next) {
        count += memcmp(use->client, wanted->client, CLIENT_ID_SIZE) == 0 ? 1u : 0u;
    }
    return uses->count < LONG_USES_MAX && count < LONG_USES_CLIENT_MAX &&
           wanted->kept_size <= LONG_USES_KEPT_MAX - uses->kept_size;
}

/* ---- the table ---- */

static void free_list(struct long_use *list)
{
    while (list != NULL) {
        struct long_use *use = list;

        list = use->next;
        use_free(use);
    }
}

void long_uses_free(struct long_uses *uses)
{
    if (uses != NULL) {
        free_list(uses->first);
        (void)pthread_mutex_destroy(&uses->mutex);
        free(uses);
    }
}

QH_RESULT long_uses_begin(struct long_uses *uses, const uint8_t client[CLIENT_ID_SIZE],
                          const uint8_t id[LONG_USE_ID_SIZE], size_t kept_size,
                          struct long_use **ret_use)
{
    struct long_use *use = calloc(1, sizeof *use);
    struct long_use *before = NULL, *idle;
    struct long_use **at;
    bool begun;

    if (use == NULL) {
        return QH_ENOMEM;
    }
    memcpy(use->client, client, sizeof use->client);
    memcpy(use->id, id, sizeof use->id);
    use->kept_size = kept_size;
    use->taken = true;
    (void)pthread_mutex_lock(&uses->mutex);
    idle = take_idle(uses, clock_monotonic_ms(),
                     has_room(uses, use) ? LONG_USES_IDLE_MS : LONG_USES_CROWDED_MS);
    at = find(uses, client, id);
    if (*at != NULL && !(*at)->taken) {
        before = take_out(uses, at);
    }
    begun = *find(uses, client, id) == NULL && has_room(uses, use);
    if (begun) {
        use->next = uses->first;
        uses->first = use;
        uses->count++;
        uses->kept_size += kept_size;
    }
    (void)pthread_mutex_unlock(&uses->mutex);
    free_list(idle);
    use_free(before);
    if (!begun) {
        use_free(use);
        return QH_EBUSY;
    }
    *ret_use = use;
    return QH_OK;
}

struct long_use *long_uses_take(struct long_uses *uses, const uint8_t client[CLIENT_ID_SIZE],
                                const uint8_t id[LONG_USE_ID_SIZE])
{
    struct long_use *use;

    (void)pthread_mutex_lock(&uses->mutex);
    use = *find(uses, client, id);
    if (use != NULL && use->taken) {
        use = NULL;
    }
    if (use != NULL) {
        use->taken = true;
    }
    (void)pthread_mutex_unlock(&uses->mutex);
    return use;
}

void long_uses_put(struct long_uses *uses, struct long_use *use)
{
    uint64_t now_ms = clock_monotonic_ms();

    (void)pthread_mutex_lock(&uses->mutex);
    QH_ASSERT(use->taken);
    use->taken = false;
    use->used_ms = now_ms;
    (void)pthread_mutex_unlock(&uses->mutex);
}

void long_uses_end(struct long_uses *uses, struct long_use *use)
{
    (void)pthread_mutex_lock(&uses->mutex);
    QH_ASSERT(use->taken);
    (void)take_out(uses, find(uses, use->client, use->id));
    (void)pthread_mutex_unlock(&uses->mutex);
    use_free(use);
}

void long_uses_expire(struct long_uses *uses, uint64_t now_ms)
{
    struct long_use *idle;

    (void)pthread_mutex_lock(&uses->mutex);
    idle = take_idle(uses, now_ms, LONG_USES_IDLE_MS);
    (void)pthread_mutex_unlock(&uses->mutex);
    free_list(idle);
}

unsigned long_uses_count(struct long_uses *uses)
{
    unsigned count;

    (void)pthread_mutex_lock(&uses->mutex);
    count = uses->count;
    (void)pthread_mutex_unlock(&uses->mutex);
    return count;
}
