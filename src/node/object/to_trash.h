/* Puts the record of a destroyed object into the trash (control/trash.h), and takes outdated ones
 * out.
 *
 * The trash can have a record of a key or name that is in use: a spare name leaves one, and so did
 * the restores of older nodes. It knows nothing of later restrictions, so it must not outlast the
 * record of the next destruction.
 *
 * Errors: QH_ENOMEM, QH_ESYSTEM. Thread: control, inside view_enter(). */
#ifndef QH_NODE_OBJECT_TO_TRASH_H
#define QH_NODE_OBJECT_TO_TRASH_H

#include "node/object/object_context.h"

#define TO_TRASH_DROPS_MAX 24u /* outdated records that one change removes */

/* @value is the record of the object @id. */
QH_RESULT to_trash(const struct object_context *context, const struct store *store,
                   const uint8_t id[OBJECT_ID_SIZE], struct bytes value,
                   struct change_list *changes);

/* A search for the outdated records that stay until @from_unix_s or longer. */
struct to_trash_search {
    const uint8_t *id; /* NULL: of all objects of the partition */
    uint64_t from_unix_s;
    struct record_key after; /* the last record that was removed; size 0 at first */
    unsigned count;          /* of the last call; below TO_TRASH_DROPS_MAX, none is left */
};
QH_RESULT to_trash_drop_next(const struct object_context *context, const struct store *store,
                             struct to_trash_search *search, struct change_list *changes);

/* Remove @record from the trash if it is one of @object, which has its key material. Counts it in
 * *count. */
QH_RESULT to_trash_drop(const struct object_context *context, const struct object *object,
                        const struct store_record *record, struct change_list *changes,
                        unsigned *count);

#endif
