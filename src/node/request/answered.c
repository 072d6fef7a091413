/* Reads what object_pack_attribute() has written. This is no parser for messages from outside. */
#include "node/request/answered.h"

#include "base/assert.h"
#include "wire/frame.h"

#define FIELD_ATTRIBUTES 3u /* of Object in quadhsm.proto */
#define FIELD_TYPE 1u       /* of Attribute */

static uint64_t read_number(struct bytes_reader *reader)
{
    uint64_t number = 0;
    uint8_t byte = 0x80;

    for (unsigned shift = 0; (byte & 0x80) != 0 && shift < 64; shift += 7) {
        byte = bytes_read_u8(reader);
        number |= (uint64_t)(byte & 0x7f) << shift;
    }
    return number;
}

/* A type that is 0 and a value that is empty are left out. */
static struct attribute read_attribute(struct bytes packed)
{
    struct bytes_reader reader = {.next = packed.base, .left = packed.size};
    struct attribute attribute = {0, {NULL, 0}};

    while (reader.left > 0) {
        if (bytes_read_u8(&reader) >> 3 == FIELD_TYPE) {
            attribute.type = read_number(&reader);
        } else {
            attribute.value = bytes_read_span(&reader, read_number(&reader));
        }
        QH_ASSERT(!reader.failed);
    }
    return attribute;
}

/* The data of @field begins after the tag of the first attribute. */
static QH_RESULT visit_packed(const ProtobufCMessageUnknownField *field, object_visit visit,
                              void *data)
{
    struct bytes_reader reader = {.next = field->data, .left = field->len};
    enum qh_err err;

    do {
        struct attribute attribute = read_attribute(bytes_read_span(&reader, read_number(&reader)));

        QH_ASSERT(!reader.failed);
        err = visit(data, attribute.type, attribute.value);
    } while (err == QH_OK && bytes_read_u8(&reader) >> 3 == FIELD_ATTRIBUTES);
    QH_ASSERT(err != QH_OK || reader.left == 0);
    return err;
}

QH_RESULT answered_visit(const Quadhsm__Object *object, object_visit visit, void *data)
{
    enum qh_err err = QH_OK;

    for (size_t i = 0; err == QH_OK && i < object->n_attributes; i++) {
        err = visit(data, object->attributes[i]->type, wire_span(object->attributes[i]->value));
    }
    /* protobuf-c knows this field's number, so only a pack can have it among the unknown fields. */
    for (unsigned i = 0; err == QH_OK && i < object->base.n_unknown_fields; i++) {
        if (object->base.unknown_fields[i].tag == FIELD_ATTRIBUTES) {
            err = visit_packed(&object->base.unknown_fields[i], visit, data);
        }
    }
    return err;
}
