/* Keeps a thread's prepared RSA keys in a small cache that evicts the least recently used key. */
#include "crypto/batch/rsa_cache.h"

#include "base/assert.h"
#include "crypto/key/key_private.h"

struct key_ready {
    struct key *key; /* NULL: it was freed, or the place is empty */
    struct rsa8_key *numbers;
    unsigned takers;
    uint64_t turn; /* of its last use */
};

static _Thread_local struct {
    uint64_t turn;
    struct key_ready places[KEY_READY_MAX];
} mine;

static unsigned places_max = KEY_READY_MAX;

void key_ready_set_max(unsigned count)
{
    QH_ASSERT(count <= KEY_READY_MAX);
    places_max = count;
}

static void empty(struct key_ready *ready)
{
    if (ready->key != NULL) {
        ready->key->ready = NULL;
    }
    rsa8_key_free(ready->numbers);
    *ready = (struct key_ready){0};
}

/* Returns NULL if all places are in use. */
static struct key_ready *find_place(void)
{
    struct key_ready *oldest = NULL;

    for (unsigned i = 0; i < places_max; i++) {
        struct key_ready *ready = &mine.places[i];

        if (ready->takers == 0 && (oldest == NULL || ready->turn < oldest->turn)) {
            oldest = ready;
        }
    }
    return oldest;
}

/* This is called when the key is freed. */
static void forget(struct key_ready *ready)
{
    ready->key = NULL;
    if (ready->takers == 0) {
        empty(ready);
    }
}

static struct key_ready *prepare(struct key *key)
{
    struct key_ready *ready = find_place();
    struct rsa8_key *numbers;
    enum qh_err err;

    if (ready == NULL || key->never_ready) {
        return NULL;
    }
    err = rsa8_key_new(key->pkey, &numbers);
    if (err != QH_OK) {
        key->never_ready = err == QH_EKEYTYPE;
        return NULL;
    }
    empty(ready);
    ready->key = key;
    ready->numbers = numbers;
    key->ready = ready;
    key->forget = forget;
    return ready;
}

struct key_ready *key_ready_take(struct key *key)
{
    struct key_ready *ready = key->ready != NULL ? key->ready : prepare(key);

    if (ready != NULL) {
        ready->takers++;
        ready->turn = ++mine.turn;
    }
    return ready;
}

void key_ready_put(struct key_ready *ready)
{
    QH_ASSERT(ready->takers > 0);
    ready->takers--;
    if (ready->takers == 0 && ready->key == NULL) {
        empty(ready);
    }
}

struct rsa8_key *key_ready_numbers(const struct key_ready *ready)
{
    return ready->numbers;
}
