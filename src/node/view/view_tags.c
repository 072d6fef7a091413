/* Keeps the names from the tags of objects in a hash table. */
#include "node/view/view_tags.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/tags.h"
#include "hsm/lifecycle.h"

struct holder {
    struct cds_lfht_node node;
    struct rcu_head rcu;
    uint8_t id[OBJECT_ID_SIZE];
};

static struct holder *holder_of(struct cds_lfht_node *node)
{
    VIEW_RCU_ACQUIRE(node);
    return (struct holder *)(void *)((char *)node - offsetof(struct holder, node));
}

static unsigned long hash_of(const struct view_tags *tags, const uint8_t *partition,
                             struct bytes name)
{
    return view_table_hash(tags->hash_key, name) ^
           view_table_hash(tags->hash_key, (struct bytes){partition, PARTITION_ID_SIZE});
}

/* The table has compared the hashes. Without an @id, each holder matches. */
static int match(struct cds_lfht_node *node, const void *id)
{
    return id == NULL || memcmp(holder_of(node)->id, id, OBJECT_ID_SIZE) == 0;
}

static void release(struct rcu_head *head)
{
    view_rcu_begin_release();
    free((char *)head - offsetof(struct holder, rcu));
    view_rcu_end_release();
}

QH_RESULT view_tags_open(struct view_tags *tags)
{
    randombytes_buf(tags->hash_key, sizeof tags->hash_key);
    return view_table_open(&tags->table, 0);
}

void view_tags_close(struct view_tags *tags)
{
    view_table_close(&tags->table, release,
                     offsetof(struct holder, rcu) - offsetof(struct holder, node));
}

QH_RESULT view_tags_add(struct view_tags *tags, const uint8_t partition[PARTITION_ID_SIZE],
                        const struct view_object *object)
{
    struct bytes name, all = lifecycle_tags(object->object);
    struct bytes_reader reader;

    bytes_reader_init(&reader, all.base, all.size);
    while (tags_read_name(&reader, &name)) {
        struct holder *holder = calloc(1, sizeof *holder);

        if (holder == NULL) {
            return QH_ENOMEM;
        }
        memcpy(holder->id, object->id, sizeof holder->id);
        view_table_add(&tags->table, hash_of(tags, partition, name), &holder->node);
    }
    return QH_OK;
}

void view_tags_remove(struct view_tags *tags, const uint8_t partition[PARTITION_ID_SIZE],
                      const struct view_object *object)
{
    struct bytes name, all = lifecycle_tags(object->object);
    struct bytes_reader reader;

    bytes_reader_init(&reader, all.base, all.size);
    while (tags_read_name(&reader, &name)) {
        struct cds_lfht_node *node;

        urcu_memb_read_lock();
        node = view_table_find(&tags->table, hash_of(tags, partition, name), match, object->id);
        urcu_memb_read_unlock();
        QH_ASSERT(node != NULL);
        view_table_remove(&tags->table, node);
        view_rcu_later(&holder_of(node)->rcu, release);
    }
}

QH_RESULT view_tags_find(const struct view_tags *tags, const uint8_t partition[PARTITION_ID_SIZE],
                         struct bytes name, view_tags_visit visit, void *data)
{
    struct cds_lfht_iter iter;
    struct cds_lfht_node *node;
    enum qh_err err = QH_OK;

    cds_lfht_lookup(tags->table.hash, hash_of(tags, partition, name), match, NULL, &iter);
    while (err == QH_OK && (node = cds_lfht_iter_get_node(&iter)) != NULL) {
        err = visit(data, holder_of(node)->id);
        cds_lfht_next_duplicate(tags->table.hash, match, NULL, &iter);
    }
    return err;
}
