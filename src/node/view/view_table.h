/* Hash tables of liburcu, which readers can search while the one writer changes them. An element
 * begins with a struct cds_lfht_node, which a struct rcu_head follows directly. */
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
    void (*release)(struct rcu_head *head);
    size_t count, buckets;
    struct thread grower;
    bool has_grower; /* @grower was started and is not joined yet */
    uint8_t key[VIEW_TABLE_KEY_SIZE];
};

/* @count is the expected number of elements. Readers may still use an element that was removed, so
 * @release gets it through view_rcu_later(). Errors: QH_ENOMEM. */
QH_RESULT view_table_open(struct view_table *table, size_t count,
                          void (*release)(struct rcu_head *head));
/* Remove all elements. There must be no reader left. Does nothing if the table was not opened. */
void view_table_close(struct view_table *table);

/* The element that a release function is to free. */
void *view_table_element(struct rcu_head *head);
/* The release function for elements that only need free(). */
void view_table_release(struct rcu_head *head);

/* The writer's functions. */
void view_table_add(struct view_table *table, unsigned long hash, struct cds_lfht_node *node);
void view_table_remove(struct view_table *table, struct cds_lfht_node *node);
/* view_table_find() outside view_enter(). The result stays valid until the writer removes it. */
void *view_table_find_own(const struct view_table *table, unsigned long hash,
                          cds_lfht_match_fct match, const void *key);

/* Returns the element, or NULL if there is none. Inside view_enter(). */
void *view_table_find(const struct view_table *table, unsigned long hash, cds_lfht_match_fct match,
                      const void *key);

/* Clients choose the values that are hashed, so the key is random and never leaves the process. */
unsigned long view_table_hash(const struct view_table *table, struct bytes value);

#endif
