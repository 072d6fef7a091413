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

static bool has_flag(const ProtobufCMessage *message, const char *name)
{
    const void *flag = (const char *)message + flag_offset(message, name);

    return *(const protobuf_c_boolean *)flag;
}

static void set_flag(ProtobufCMessage *message, const char *name, bool value)
{
    void *flag = (char *)message + flag_offset(message, name);

    *(protobuf_c_boolean *)flag = value;
}

enum node_kind wire_kind(const ProtobufCMessage *message)
{
    return node_kind_of(!has_flag(message, "witness"), !has_flag(message, "replica"));
}

void wire_kind_set(ProtobufCMessage *message, enum node_kind kind)
{
    set_flag(message, "witness", !node_kind_has_master_key(kind));
    set_flag(message, "replica", !node_kind_votes(kind));
}
