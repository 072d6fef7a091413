/* Puts the record of a destroyed object into the trash (control/trash.h).
 *
 * The trash may have older records of the same key or name, because a restore from a backup and a
 * spare name leave them there. They know nothing of later restrictions, so none outlasts the
 * newest.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_OBJECT_TO_TRASH_H
#define QH_NODE_OBJECT_TO_TRASH_H

#include "node/object/object_context.h"

/* @value is the record of the object @id. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT to_trash(const struct object_context *context, const struct store *store,
                   const uint8_t id[OBJECT_ID_SIZE], struct bytes value,
                   struct change_list *changes);

#endif
