/* Writes the tombstone of a key that a change removes (hsm/gate/tombstone.h). Readers see the
 * writes of a transaction one by one, so call these functions before deleting the key.
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_OBJECT_BURY_H
#define QH_NODE_OBJECT_BURY_H

#include "node/object/object_context.h"

/* The stored object @id is destroyed. This adds at most one write and one compare. The caller
 * compares the object's own record. */
void bury_destroyed(const struct object_context *context, const struct store *store,
                    const uint8_t id[OBJECT_ID_SIZE], struct change_list *changes);
/* The object @id is zeroized, in the partition or in the trash. */
void bury_zeroized(const struct object_context *context, const struct store *store,
                   const uint8_t id[OBJECT_ID_SIZE], struct change_list *changes);

/* The stored key *copy is enabled. Replace it by one that has waived the tombstones of its origins.
 * Errors: those of amendment_apply(); *copy then stays. */
QH_RESULT bury_waive(const struct object_context *context, const struct store *store,
                     struct object **copy, struct change_list *changes);

#endif
