/* Keeps the aliases of objects in a hash table. */
#include "node/view/view_tags.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/tags.h"
#include "hsm/lifecycle.h"
#include "hsm/named.h"

struct holder {
    struct cds_lfht_node node;
    struct rcu_head rcu;
    uint8_t id[OBJECT_ID_SIZE];
};

static struct holder *holder_of(struct cds_lfht_node *node)
{
    VIEW_RCU_ACQUIRE(node);
    return (struct holder *)node;
}

static unsigned long hash_of(const struct view_table *tags, const uint8_t *partition,
                             struct bytes name)
{
    return view_table_hash(tags, name) ^
           view_table_hash(tags, (struct bytes){partition, PARTITION_ID_SIZE});
}

/* The table has compared the hashes. Without an @id, each holder matches. */
static int match(struct cds_lfht_node *node, const void *id)
{
    return id == NULL || memcmp(holder_of(node)->id, id, OBJECT_ID_SIZE) == 0;
}

/* A walk through the aliases of an object. */
struct aliases {
    struct bytes_reader tags;
    const struct object *object;
    unsigned left; /* of those that are not in tags */
    uint8_t room[NAMED_PLACE_ROOM];
};

static void aliases_init(struct aliases *aliases, const struct object *object)
{
    struct bytes all = lifecycle_tags(object);

    bytes_reader_init(&aliases->tags, all.base, all.size);
    aliases->object = object;
    aliases->left = named_is_head(object) ? 2 : named_part(object) != KEY_NAME_PARTS;
}

/* A name object has the ids of the two halves of version 1, which may be older than the name. */
static bool aliases_next(struct aliases *aliases, struct bytes *ret_name)
{
    const struct object *object = aliases->object;

    if (aliases->left == 0) {
        return tags_read_name(&aliases->tags, ret_name);
    }
    aliases->left--;
    if (named_is_head(object)) {
        named_version_id(object, 1, (enum key_name_part)aliases->left, aliases->room);
        *ret_name = (struct bytes){aliases->room, OBJECT_ID_SIZE};
    } else {
        *ret_name = named_place_bytes(named_beside(object, named_part(object)), aliases->room);
    }
    return true;
}

QH_RESULT view_tags_add(struct view_table *tags, const uint8_t partition[PARTITION_ID_SIZE],
                        const struct view_object *object)
{
    struct aliases aliases;
    struct bytes name;

    aliases_init(&aliases, object->object);
    while (aliases_next(&aliases, &name)) {
        struct holder *holder = calloc(1, sizeof *holder);

        if (holder == NULL) {
            return QH_ENOMEM;
        }
        memcpy(holder->id, object->id, sizeof holder->id);
        view_table_add(tags, hash_of(tags, partition, name), &holder->node);
    }
    return QH_OK;
}

void view_tags_remove(struct view_table *tags, const uint8_t partition[PARTITION_ID_SIZE],
                      const struct view_object *object)
{
    struct aliases aliases;
    struct bytes name;

    aliases_init(&aliases, object->object);
    while (aliases_next(&aliases, &name)) {
        struct cds_lfht_node *node =
            view_table_find_own(tags, hash_of(tags, partition, name), match, object->id);

        QH_ASSERT(node != NULL);
        view_table_remove(tags, node);
    }
}

QH_RESULT view_tags_find(const struct view_table *tags, const uint8_t partition[PARTITION_ID_SIZE],
                         struct bytes name, view_tags_visit visit, void *data)
{
    struct cds_lfht_iter iter;
    struct cds_lfht_node *node;
    enum qh_err err = QH_OK;

    cds_lfht_lookup(tags->hash, hash_of(tags, partition, name), match, NULL, &iter);
    while (err == QH_OK && (node = cds_lfht_iter_get_node(&iter)) != NULL) {
        err = visit(data, holder_of(node)->id);
        cds_lfht_next_duplicate(tags->hash, match, NULL, &iter);
    }
    return err;
}
