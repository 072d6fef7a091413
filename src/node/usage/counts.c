/* Counts uses in a hash table with open addressing. */
#include "node/usage/counts.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/scoped_linux.h"

#define SLOTS 4096u /* a power of two, and more than USAGE_COUNTS_MAX */

_Static_assert(sizeof(struct usage_kind) == 88, "there is no padding to be hashed");

struct usage_counts {
    pthread_mutex_t mutex;
    uint8_t hash_key[crypto_shorthash_KEYBYTES]; /* clients choose part of the hashed data */
    unsigned used;
    struct usage_count slots[SLOTS];
};

QH_RESULT usage_counts_new(struct usage_counts **ret_counts)
{
    struct usage_counts *counts = calloc(1, sizeof *counts);

    if (counts == NULL) {
        return QH_ENOMEM;
    }
    (void)pthread_mutex_init(&counts->mutex, NULL);
    randombytes_buf(counts->hash_key, sizeof counts->hash_key);
    *ret_counts = counts;
    return QH_OK;
}

void usage_counts_free(struct usage_counts *counts)
{
    if (counts != NULL) {
        for (unsigned i = 0; i < SLOTS; i++) {
            free(counts->slots[i].event);
        }
        (void)pthread_mutex_destroy(&counts->mutex);
        free(counts);
    }
}

/* Return the slot of @kind, or the free slot where it belongs. */
static struct usage_count *find(struct usage_counts *counts, const struct usage_kind *kind,
                                unsigned hash)
{
    for (unsigned i = hash;; i++) {
        struct usage_count *slot = &counts->slots[i % SLOTS];

        if (slot->count == 0 || memcmp(&slot->kind, kind, sizeof *kind) == 0) {
            return slot;
        }
    }
}

static unsigned hash_of(const struct usage_counts *counts, const struct usage_kind *kind)
{
    uint64_t hash;

    (void)crypto_shorthash((uint8_t *)&hash, (const uint8_t *)kind, sizeof *kind, counts->hash_key);
    return (unsigned)hash % SLOTS;
}

bool usage_counts_add(struct usage_counts *counts, const struct usage_kind *kind)
{
    unsigned hash = hash_of(counts, kind);
    LOCK_SCOPED(&counts->mutex);
    struct usage_count *slot = find(counts, kind, hash);
    bool found = slot->count > 0;

    if (found) {
        slot->count++;
    }
    return found;
}

bool usage_counts_put(struct usage_counts *counts, const struct usage_kind *kind,
                      struct bytes event, uint64_t now_unix_ms)
{
    unsigned hash = hash_of(counts, kind);
    MEMORY_SCOPED uint8_t *copy = malloc(event.size);
    struct usage_count *slot;
    bool counted;

    if (copy == NULL) {
        return false;
    }
    memcpy(copy, event.base, event.size);
    LOCK_SCOPED(&counts->mutex);
    slot = find(counts, kind, hash);
    counted = slot->count > 0 || counts->used < USAGE_COUNTS_MAX;
    if (slot->count > 0) {
        slot->count++; /* another thread was faster */
    } else if (counted) {
        *slot = (struct usage_count){1, now_unix_ms, *kind, copy, event.size};
        counts->used++;
        copy = NULL;
    }
    return counted;
}

void usage_counts_take(struct usage_counts *counts, struct usage_count **ret_list,
                       unsigned *ret_count)
{
    struct usage_count *list = NULL;
    unsigned count = 0;
    LOCK_SCOPED(&counts->mutex);

    if (counts->used > 0) {
        list = calloc(counts->used, sizeof *list);
    }
    for (unsigned i = 0; list != NULL && i < SLOTS; i++) {
        if (counts->slots[i].count > 0) {
            list[count++] = counts->slots[i];
            memset(&counts->slots[i], 0, sizeof counts->slots[i]);
        }
    }
    counts->used -= count;
    *ret_list = list;
    *ret_count = count;
}
