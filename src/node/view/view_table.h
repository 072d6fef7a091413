/* Hash tables of liburcu, which readers can search while the one writer changes them. An element
 * has a struct cds_lfht_node and, after it, a struct rcu_head. */
#ifndef QH_NODE_VIEW_TABLE_H
#define QH_NODE_VIEW_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/os/thread.h"
#include "node/view/view_rcu.h"

#define VIEW_TABLE_KEY_SIZE 16u
/* A table grows to more buckets than these on a thread of its own, because growing touches every
 * element. Readers and the writer use the table meanwhile. */
#define VIEW_TABLE_BUCKETS_AT_ONCE 16384u

struct view_table {
    struct cds_lfht *hash;
    size_t count, buckets;
    struct thread grower;
    bool has_grower; /* @grower was started and is not joined yet */
};

/* @count is the expected number of elements. Errors: QH_ENOMEM. */
QH_RESULT view_table_open(struct view_table *table, size_t count);
/* Remove all elements and release them. There must be no reader left. @rcu_offset is the distance
 * in bytes from an element's node to its rcu_head. Does nothing if the table was not opened. */
void view_table_close(struct view_table *table, void (*release)(struct rcu_head *head),
                      size_t rcu_offset);

/* The writer's functions. */
void view_table_add(struct view_table *table, unsigned long hash, struct cds_lfht_node *node);
/* Readers may still use the element, so free it with view_rcu_later(). */
void view_table_remove(struct view_table *table, struct cds_lfht_node *node);

/* For readers, and for the writer inside its own view_enter(). Returns NULL if there is none. */
struct cds_lfht_node *view_table_find(const struct view_table *table, unsigned long hash,
                                      cds_lfht_match_fct match, const void *key);

/* Clients choose the values that are hashed, so @key is random and never leaves the process. */
unsigned long view_table_hash(const uint8_t key[VIEW_TABLE_KEY_SIZE], struct bytes value);

#endif
