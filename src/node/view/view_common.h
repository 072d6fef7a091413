/* Stores each set of common attributes of a view's objects (hsm/object_split.h) only once.
 *
 * The writer counts the objects that use a set. Readers reach a set only through an object. A set
 * can therefore be released with its last object, when the same readers have left.
 *
 * Thread: the writer's. */
#ifndef QH_NODE_VIEW_COMMON_H
#define QH_NODE_VIEW_COMMON_H

#include <stddef.h>
#include <stdint.h>

#include "hsm/object_split.h"
#include "node/view/view_table.h"

struct view_common {
    struct cds_lfht_node node;
    struct rcu_head rcu;
    struct object *object;
    size_t users; /* objects that use it */
};

struct view_commons {
    struct view_table table;
    struct view_common *recent; /* the last result of view_common_get(), or NULL */
};

/* Errors: QH_ENOMEM. Owns: view_table_close() of its table, when no object is in use. */
QH_RESULT view_commons_open(struct view_commons *commons);

/* Get the common set of @split for one more object. Errors: QH_EMALFORMED, QH_ENOMEM.
 * Owns: view_common_drop(). */
QH_RESULT view_common_get(struct view_commons *commons, const struct object_split *split,
                          struct view_common **ret_common);
/* Release the set for one object, which readers can no longer find. */
void view_common_drop(struct view_commons *commons, struct view_common *common);

#endif
