/* Packs the objects that Find and Resolve have found, as their caller may see them.
 * Thread: any, inside view_enter(). */
#ifndef QH_NODE_OBJECT_FOUND_PACK_H
#define QH_NODE_OBJECT_FOUND_PACK_H

#include "node/object/object_context.h"
#include "node/object/object_pack.h"

struct found_pack { /* all zero at first, except @size_max */
    struct object_pack objects;
    size_t size_max;
    bool has_value; /* of a key; the request itself has counted for the first one */
};

/* Key material is decrypted only if the gate allows it to be read.
 * Errors: those of object_pack_add(); QH_ELIMIT also if the event has no room for the key; QH_EBUSY
 *         if the partition's rate allows no further value. */
QH_RESULT found_pack_add(struct found_pack *pack, struct request *request,
                         const struct object_context *context, const struct view_object *found);

#endif
