/* Reads and writes the type and size before each attribute's value, in both forms (object.h). */
#include "hsm/object_private.h"

#define SHORT_SIZE 3u     /* bytes of a head with u16 type and u8 size */
#define ESCAPE UINT16_MAX /* in place of a short type: a wide head follows */
#define ESCAPE_SIZE 2u

static bool is_short(CK_ATTRIBUTE_TYPE type, size_t size)
{
    return type < ESCAPE && size <= UINT8_MAX;
}

size_t object_attribute_size(enum object_form form, const struct attribute *attribute)
{
    size_t size = attribute->value.size;

    if (form == OBJECT_WIDE) {
        return OBJECT_ATTRIBUTE_SIZE + size;
    }
    return (is_short(attribute->type, size) ? SHORT_SIZE : ESCAPE_SIZE + OBJECT_ATTRIBUTE_SIZE) +
           size;
}

void object_write_attribute(struct bytes_writer *writer, enum object_form form,
                            const struct attribute *attribute)
{
    struct bytes value = attribute->value;

    if (form == OBJECT_COMPACT && is_short(attribute->type, value.size)) {
        bytes_write_u16(writer, (uint16_t)attribute->type);
        bytes_write_u8(writer, (uint8_t)value.size);
    } else {
        if (form == OBJECT_COMPACT) {
            bytes_write_u16(writer, ESCAPE);
        }
        bytes_write_u64(writer, attribute->type);
        bytes_write_u32(writer, (uint32_t)value.size);
    }
    bytes_write_span(writer, value.base, value.size);
}

QH_RESULT object_read_attribute(struct bytes_reader *reader, enum object_form form,
                                const struct attribute *before, struct attribute *ret_attribute)
{
    struct attribute attribute = {.type = form == OBJECT_COMPACT ? bytes_read_u16(reader) : ESCAPE};
    size_t size;

    if (attribute.type != ESCAPE) {
        size = bytes_read_u8(reader);
    } else {
        attribute.type = bytes_read_u64(reader);
        size = bytes_read_u32(reader);
        if (form == OBJECT_COMPACT && is_short(attribute.type, size)) {
            return QH_EMALFORMED; /* an object has only one encoding in each form */
        }
    }
    attribute.value = bytes_read_span(reader, size);
    if (reader->failed || size > ATTRIBUTE_SIZE_MAX ||
        (before != NULL && attribute.type <= before->type)) {
        return QH_EMALFORMED;
    }
    *ret_attribute = attribute;
    return QH_OK;
}
