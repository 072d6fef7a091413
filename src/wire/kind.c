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

/* A message with several flags has the kind of the first one. */
enum node_kind wire_kind(const ProtobufCMessage *message)
{
    for (enum node_kind kind = NODE_KIND_HSM + 1; kind < NODE_KIND_COUNT; kind++) {
        const void *flag = (const char *)message + flag_offset(message, node_kind_name(kind));

        if (*(const protobuf_c_boolean *)flag) {
            return kind;
        }
    }
    return NODE_KIND_HSM;
}

void wire_kind_set(ProtobufCMessage *message, enum node_kind kind)
{
    for (enum node_kind other = NODE_KIND_HSM + 1; other < NODE_KIND_COUNT; other++) {
        void *flag = (char *)message + flag_offset(message, node_kind_name(other));

        *(protobuf_c_boolean *)flag = other == kind;
    }
}
