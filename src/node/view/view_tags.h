/* Finds objects by their aliases: the names in their tags (base/tags.h), and the place of a part of
 * a version (hsm/named.h). An object can have several, so they do not fit the lines of
 * view_index.h. The table keeps only hashes and ids, and costs nothing for other objects. */
#ifndef QH_NODE_VIEW_TAGS_H
#define QH_NODE_VIEW_TAGS_H

#include "node/view/view_object.h"
#include "node/view/view_table.h"

/* The writer's functions, for a table that was opened with view_table_release(). If an object
 * changes, add its new form before removing the old one.
 * Errors: QH_ENOMEM; then the table may only be closed. */
QH_RESULT view_tags_add(struct view_table *tags, const uint8_t partition[PARTITION_ID_SIZE],
                        const struct view_object *object);
void view_tags_remove(struct view_table *tags, const uint8_t partition[PARTITION_ID_SIZE],
                      const struct view_object *object);

/* Visit the id of each object that has the alias @name, in any order. An id may come twice, and
 * rarely one comes of an object without the name. Inside view_enter(). Errors: those of @visit. */
typedef enum qh_err (*view_tags_visit)(void *data, const uint8_t id[OBJECT_ID_SIZE]);
QH_RESULT view_tags_find(const struct view_table *tags, const uint8_t partition[PARTITION_ID_SIZE],
                         struct bytes name, view_tags_visit visit, void *data);

#endif
