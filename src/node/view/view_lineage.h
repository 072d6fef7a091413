/* Finds two things by the id of a key, which need not exist any more: its tombstone
 * (hsm/gate/tombstone.h), and whether stored objects have it as an origin. Other keys cost nothing
 * here. */
#ifndef QH_NODE_VIEW_VIEW_LINEAGE_H
#define QH_NODE_VIEW_VIEW_LINEAGE_H

#include "hsm/gate/tombstone.h"
#include "node/view/view_table.h"

struct view_lineage {
    struct view_table tombstones, copies;
};

/* The writer's functions. Errors: QH_ENOMEM; then @lineage may only be closed. */
QH_RESULT view_lineage_open(struct view_lineage *lineage);
void view_lineage_close(struct view_lineage *lineage);
/* Add all tombstones of @records. */
QH_RESULT view_lineage_load(struct view_lineage *lineage, const struct store_view *records);
/* Take over the record @key as @store has it now, if it is a tombstone. */
QH_RESULT view_lineage_update(struct view_lineage *lineage, const struct store *store,
                              struct bytes key);
/* Count a stored object for each of its origins, or no longer. */
QH_RESULT view_lineage_add(struct view_lineage *lineage, const uint8_t partition[PARTITION_ID_SIZE],
                           const struct object *object);
void view_lineage_remove(struct view_lineage *lineage, const uint8_t partition[PARTITION_ID_SIZE],
                         const struct object *object);

/* The readers' functions, inside view_enter(). The first returns NULL if there is none. */
const struct tombstone *view_lineage_tombstone(const struct view_lineage *lineage,
                                               const uint8_t partition[PARTITION_ID_SIZE],
                                               const uint8_t id[OBJECT_ID_SIZE]);
bool view_lineage_has_copies(const struct view_lineage *lineage,
                             const uint8_t partition[PARTITION_ID_SIZE],
                             const uint8_t id[OBJECT_ID_SIZE]);

#endif
