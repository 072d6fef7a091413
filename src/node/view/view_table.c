/* Wraps liburcu's hash tables, and resizes them when they fill up. */
#include "node/view/view_table.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

#define BUCKETS_MIN 64u
#define STACK_SIZE (256u << 10)

_Static_assert(VIEW_TABLE_KEY_SIZE == crypto_shorthash_KEYBYTES, "the key of SipHash");

/* How each element begins. */
struct element {
    struct cds_lfht_node node;
    struct rcu_head rcu;
};

QH_RESULT view_table_open(struct view_table *table, size_t count,
                          void (*release)(struct rcu_head *head))
{
    size_t buckets = BUCKETS_MIN;

    while (2 * buckets < count) {
        buckets *= 2;
    }
    table->hash = cds_lfht_new_flavor(buckets, BUCKETS_MIN, 0, 0, &urcu_memb_flavor, NULL);
    table->buckets = buckets;
    table->release = release;
    randombytes_buf(table->key, sizeof table->key);
    return table->hash != NULL ? QH_OK : QH_ENOMEM;
}

static void *run_grower(void *data)
{
    const struct view_table *table = data;

    thread_set_name("view-grow");
    urcu_memb_register_thread();
    cds_lfht_resize(table->hash, table->buckets);
    urcu_memb_unregister_thread();
    return NULL;
}

static void join_grower(struct view_table *table)
{
    if (table->has_grower) {
        thread_join(&table->grower);
        table->has_grower = false;
    }
}

static void grow(struct view_table *table)
{
    join_grower(table);
    table->buckets *= 2;
    table->has_grower = table->buckets > VIEW_TABLE_BUCKETS_AT_ONCE &&
                        thread_start(run_grower, table, STACK_SIZE, &table->grower) == QH_OK;
    if (!table->has_grower) {
        cds_lfht_resize(table->hash, table->buckets);
    }
}

void *view_table_element(struct rcu_head *head)
{
    return (char *)head - offsetof(struct element, rcu);
}

void view_table_release(struct rcu_head *head)
{
    view_rcu_begin_release();
    free(view_table_element(head));
    view_rcu_end_release();
}

void view_table_close(struct view_table *table)
{
    struct cds_lfht_iter iter;
    struct cds_lfht_node *node;

    if (table->hash == NULL) {
        return;
    }
    join_grower(table);
    urcu_memb_read_lock();
    cds_lfht_first(table->hash, &iter);
    while ((node = cds_lfht_iter_get_node(&iter)) != NULL) {
        cds_lfht_next(table->hash, &iter);
        view_table_remove(table, node);
    }
    urcu_memb_read_unlock();
    QH_ASSERT(cds_lfht_destroy(table->hash, NULL) == 0);
}

void view_table_add(struct view_table *table, unsigned long hash, struct cds_lfht_node *node)
{
    cds_lfht_node_init(node);
    VIEW_RCU_RELEASE(node);
    urcu_memb_read_lock();
    cds_lfht_add(table->hash, hash, node);
    urcu_memb_read_unlock();
    if (++table->count > 2 * table->buckets) {
        grow(table);
    }
}

void view_table_remove(struct view_table *table, struct cds_lfht_node *node)
{
    urcu_memb_read_lock();
    QH_ASSERT(cds_lfht_del(table->hash, node) == 0);
    urcu_memb_read_unlock();
    table->count--;
    view_rcu_later(&((struct element *)node)->rcu, table->release);
}

void *view_table_find(const struct view_table *table, unsigned long hash, cds_lfht_match_fct match,
                      const void *key)
{
    struct cds_lfht_iter iter;
    struct cds_lfht_node *node;

    cds_lfht_lookup(table->hash, hash, match, key, &iter);
    node = cds_lfht_iter_get_node(&iter);
    if (node != NULL) {
        VIEW_RCU_ACQUIRE(node);
    }
    return node;
}

void *view_table_find_own(const struct view_table *table, unsigned long hash,
                          cds_lfht_match_fct match, const void *key)
{
    void *element;

    urcu_memb_read_lock();
    element = view_table_find(table, hash, match, key);
    urcu_memb_read_unlock();
    return element;
}

unsigned long view_table_hash(const struct view_table *table, struct bytes value)
{
    uint8_t hash[crypto_shorthash_BYTES];
    unsigned long number;

    crypto_shorthash(hash, value.base, value.size, table->key);
    memcpy(&number, hash, sizeof number);
    return number;
}
