/* A record in memory: one allocation with a reference count. It is immutable once it is in a tree.
 *
 * Thread: any thread may read a record while it holds a reference, and may release this reference,
 * because the count is atomic. */
#ifndef QH_STORE_RECORD_H
#define QH_STORE_RECORD_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

struct record {
    uint64_t create_revision;
    uint64_t mod_revision;
    uint64_t expires_at;   /* 0: never */
    _Atomic uint32_t refs; /* held by tree nodes, its creator and store_record_hold() */
    uint32_t value_size;   /* in bytes */
    uint16_t key_size;     /* in bytes */
    uint8_t data[];        /* the key, then the value */
};

/* Create a record with one reference and copies of @key and @value, which must be within the
 * limits. Returns NULL if there is no memory. */
struct record *record_new(struct bytes key, struct bytes value);
struct record *record_ref(struct record *record);
void record_unref(struct record *record);

/* A record with a copy of one of its revisions, so that sorting reads no record. */
struct record_at {
    uint64_t revision;
    const struct record *record;
};
/* Sort by revision. Records with the same revision keep their order. Errors: QH_ENOMEM. */
QH_RESULT record_sort(struct record_at *list, size_t count);

/* Inline, because the tree spends most of its time in these functions. */
static inline struct bytes record_key(const struct record *record)
{
    return (struct bytes){record->data, record->key_size};
}

static inline struct bytes record_value(const struct record *record)
{
    return (struct bytes){record->data + record->key_size, record->value_size};
}

#endif
