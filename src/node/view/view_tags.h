/* Finds objects by their aliases: the names in their tags (base/tags.h), and the place of a part of
 * a version (hsm/named.h). An object can have several, so they do not fit the lines of
 * view_index.h. The table keeps only hashes and ids, and costs nothing for other objects. */
#ifndef QH_NODE_VIEW_TAGS_H
#define QH_NODE_VIEW_TAGS_H

#include "node/view/view_object.h"
#include "node/view/view_table.h"

struct view_tags {
    struct view_table table;
    uint8_t hash_key[VIEW_TABLE_KEY_SIZE];
};

/* Errors: QH_ENOMEM. */
QH_RESULT view_tags_open(struct view_tags *tags);
/* There must be no reader left. */
void view_tags_close(struct view_tags *tags);

/* The writer's functions. If an object changes, add its new form before removing the old one.
 * Errors: QH_ENOMEM; then the table may only be closed. */
QH_RESULT view_tags_add(struct view_tags *tags, const uint8_t partition[PARTITION_ID_SIZE],
                        const struct view_object *object);
void view_tags_remove(struct view_tags *tags, const uint8_t partition[PARTITION_ID_SIZE],
                      const struct view_object *object);

/* Visit the id of each object that has the alias @name, in any order. An id may come twice, and
 * rarely one comes of an object without the name. Inside view_enter(). Errors: those of @visit. */
typedef enum qh_err (*view_tags_visit)(void *data, const uint8_t id[OBJECT_ID_SIZE]);
QH_RESULT view_tags_find(const struct view_tags *tags, const uint8_t partition[PARTITION_ID_SIZE],
                         struct bytes name, view_tags_visit visit, void *data);

#endif
