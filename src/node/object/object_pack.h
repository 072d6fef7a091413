/* Packs objects for the wire without protobuf-c, whose messages need fifty allocations for an
 * object. A pack holds either the found objects of a list, or attributes of one object. */
#ifndef QH_NODE_OBJECT_PACK_H
#define QH_NODE_OBJECT_PACK_H

#include "hsm/object.h"
#include "node/object/key_gate.h"
#include "node/view/view.h"
#include "proto/quadhsm.pb-c.h"

/* An empty pack is all zero. */
struct object_pack {
    uint8_t *base; /* of wire_allocator */
    size_t size, room;
};

/* Add all attributes of an object that the caller may read. @found is its entry in the view.
 * Errors: QH_ELIMIT (more than @size_max bytes; the pack stays as it is), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT object_pack_add(struct object_pack *pack, struct key_shown shown,
                          const struct view_object *found, size_t size_max);

/* Add one attribute to a pack of attributes. Errors: QH_ENOMEM. */
QH_RESULT object_pack_attribute(struct object_pack *pack, CK_ATTRIBUTE_TYPE type,
                                struct bytes value);
/* Append the pack to @message, which is an ObjectList for objects and an Object for attributes. The
 * receiver finds them in the message's fields, but this process does not.
 * Errors: QH_ENOMEM. Owns: on success, @message takes the packed bytes. */
QH_RESULT object_pack_move(struct object_pack *pack, ProtobufCMessage *message);

void object_pack_close(struct object_pack *pack);

#endif
