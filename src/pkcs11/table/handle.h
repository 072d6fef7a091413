/* Gives items handles, and finds items by handle. A process uses a handle a second time only after
 * it has used all of them, which can happen where a CK_ULONG has 32 bits.
 * Thread: the caller's lock. */
#ifndef QH_PKCS11_TABLE_HANDLE_H
#define QH_PKCS11_TABLE_HANDLE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define HANDLE_LAST (ULONG_MAX - 256u) /* those above it belong to pkcs11/profile.h */

/* Part of each item.
 * Owns: the caller owns the item. */
struct handle_item {
    uint64_t handle;
    struct handle_item *next; /* in its bucket */
};

struct handle_table {
    struct handle_item **buckets;
    size_t bucket_count; /* 0 or a power of two */
    size_t count;
    size_t count_max;
    uint64_t last; /* the last handle that was given */
};

void handle_table_init(struct handle_table *table, size_t count_max);
/* Forget all items. Numbering continues, so an old handle never refers to a new item. */
void handle_table_close(struct handle_table *table);

/* Give @item a handle, which is never 0.
 * Errors: QH_ELIMIT, QH_ENOMEM. */
QH_RESULT handle_add(struct handle_table *table, struct handle_item *item);
/* Add @item under the number that it has. Other items may have the same number, and then come after
 * the result of handle_find() in their bucket. Errors: QH_ENOMEM. */
QH_RESULT handle_insert(struct handle_table *table, struct handle_item *item);
/* NULL if there is none. */
struct handle_item *handle_find(const struct handle_table *table, uint64_t handle);
void handle_remove(struct handle_table *table, struct handle_item *item);

/* Advance @cursor, which starts at 0, to a bucket that is not empty, and return its first item.
 * NULL if there is none. The table may grow between calls, because no item then moves to a lower
 * bucket. */
struct handle_item *handle_scan(const struct handle_table *table, size_t *cursor);

#endif
