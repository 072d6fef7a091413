/* Keeps the streams in a list under a mutex. A list is fast enough, because it is searched only
 * once for each part, and a part has 1 MiB of data. */
#include "node/request/streams.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/os/scoped_linux.h"

struct streams {
    pthread_mutex_t mutex;
    struct stream *first;
    unsigned count;
    size_t kept_size; /* bytes that all streams keep */
    uint64_t serial;  /* of the newest stream */
};

QH_RESULT streams_new(struct streams **ret_uses)
{
    struct streams *streams = calloc(1, sizeof *streams);

    if (streams == NULL) {
        return QH_ENOMEM;
    }
    streams->mutex = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    *ret_uses = streams;
    return QH_OK;
}

static void use_free(struct stream *use)
{
    if (use != NULL) {
        mech_stream_free(use->state);
        free(use);
    }
}

/* ---- with the mutex ---- */

/* Return the link to the use, or the end of the list if the use is not there. */
static struct stream **find(struct streams *streams, const uint8_t *client, const uint8_t *id)
{
    struct stream **at = &streams->first;

    while (*at != NULL && (memcmp((*at)->client, client, CLIENT_ID_SIZE) != 0 ||
                           memcmp((*at)->id, id, STREAM_ID_SIZE) != 0)) {
        at = &(*at)->next;
    }
    return at;
}

static struct stream *take_out(struct streams *streams, struct stream **at)
{
    struct stream *use = *at;

    *at = use->next;
    streams->count--;
    streams->kept_size -= use->kept_size;
    return use;
}

/* Remove the idle uses and return them as a list, which the caller frees. */
static struct stream *take_idle(struct streams *streams, uint64_t now_ms, uint64_t idle_ms)
{
    struct stream *idle = NULL;

    for (struct stream **at = &streams->first; *at != NULL;) {
        if (!(*at)->taken && now_ms > (*at)->used_ms + idle_ms) {
            struct stream *use = take_out(streams, at);

            use->next = idle;
            idle = use;
        } else {
            at = &(*at)->next;
        }
    }
    return idle;
}

static bool has_room(const struct streams *streams, const struct stream *wanted)
{
    unsigned count = 0;

    for (const struct stream *use = streams->first; use != NULL; use = use->next) {
        count += memcmp(use->client, wanted->client, CLIENT_ID_SIZE) == 0 ? 1u : 0u;
    }
    return streams->count < STREAMS_MAX && count < STREAMS_CLIENT_MAX &&
           wanted->kept_size <= STREAMS_KEPT_MAX - streams->kept_size;
}

/* ---- the table ---- */

static void free_list(struct stream *list)
{
    while (list != NULL) {
        struct stream *use = list;

        list = use->next;
        use_free(use);
    }
}

void streams_free(struct streams *streams)
{
    if (streams != NULL) {
        free_list(streams->first);
        (void)pthread_mutex_destroy(&streams->mutex);
        free(streams);
    }
}

QH_RESULT streams_begin(struct streams *streams, const uint8_t client[CLIENT_ID_SIZE],
                        const uint8_t id[STREAM_ID_SIZE], size_t kept_size, struct stream **ret_use)
{
    struct stream *use = calloc(1, sizeof *use);
    struct stream *before = NULL, *idle;
    struct stream **at;
    bool begun;

    if (use == NULL) {
        return QH_ENOMEM;
    }
    memcpy(use->client, client, sizeof use->client);
    memcpy(use->id, id, sizeof use->id);
    use->kept_size = kept_size;
    use->taken = true;
    (void)pthread_mutex_lock(&streams->mutex);
    idle = take_idle(streams, clock_monotonic_ms(),
                     has_room(streams, use) ? STREAMS_IDLE_MS : STREAMS_CROWDED_MS);
    at = find(streams, client, id);
    if (*at != NULL && !(*at)->taken) {
        before = take_out(streams, at);
    }
    begun = *find(streams, client, id) == NULL && has_room(streams, use);
    if (begun) {
        use->serial = ++streams->serial;
        use->next = streams->first;
        streams->first = use;
        streams->count++;
        streams->kept_size += kept_size;
    }
    (void)pthread_mutex_unlock(&streams->mutex);
    free_list(idle);
    use_free(before);
    if (!begun) {
        use_free(use);
        return QH_EBUSY;
    }
    *ret_use = use;
    return QH_OK;
}

struct stream *streams_take(struct streams *streams, const uint8_t client[CLIENT_ID_SIZE],
                            const uint8_t id[STREAM_ID_SIZE])
{
    LOCK_SCOPED(&streams->mutex);
    struct stream *use = *find(streams, client, id);

    if (use != NULL && use->taken) {
        use = NULL;
    }
    if (use != NULL) {
        use->taken = true;
    }
    return use;
}

void streams_put(struct streams *streams, struct stream *use)
{
    uint64_t now_ms = clock_monotonic_ms();
    LOCK_SCOPED(&streams->mutex);

    QH_ASSERT(use->taken);
    use->taken = false;
    use->used_ms = now_ms;
}

void streams_end(struct streams *streams, struct stream *use)
{
    (void)pthread_mutex_lock(&streams->mutex);
    QH_ASSERT(use->taken);
    (void)take_out(streams, find(streams, use->client, use->id));
    (void)pthread_mutex_unlock(&streams->mutex);
    use_free(use);
}

void streams_note_recorded(struct streams *streams, uint64_t serial)
{
    LOCK_SCOPED(&streams->mutex);

    for (struct stream *use = streams->first; use != NULL; use = use->next) {
        if (use->serial == serial) {
            atomic_store(&use->recorded, true);
        }
    }
}

void streams_expire(struct streams *streams, uint64_t now_ms)
{
    struct stream *idle;

    (void)pthread_mutex_lock(&streams->mutex);
    idle = take_idle(streams, now_ms, STREAMS_IDLE_MS);
    (void)pthread_mutex_unlock(&streams->mutex);
    free_list(idle);
}

unsigned streams_count(struct streams *streams)
{
    LOCK_SCOPED(&streams->mutex);

    return streams->count;
}
