/* A node's kind in messages and records. */
#include "wire/kind.h"

#include "base/assert.h"

static unsigned flag_offset(const ProtobufCMessage *message, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);

    QH_ASSERT(field != NULL);
    QH_ASSERT(field->type == PROTOBUF_C_TYPE_BOOL);
    return field->offset;
}

enum node_kind wire_kind(const ProtobufCMessage *message)
{
    const void *witness = (const char *)message + flag_offset(message, "witness");

    return *(const protobuf_c_boolean *)witness ? NODE_KIND_WITNESS : NODE_KIND_HSM;
}

void wire_kind_set(ProtobufCMessage *message, enum node_kind kind)
{
    void *witness = (char *)message + flag_offset(message, "witness");

    *(protobuf_c_boolean *)witness = kind == NODE_KIND_WITNESS;
}
