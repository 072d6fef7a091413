/* Reads and writes the type and size before each attribute's value, in both forms (object.h). */
#include "hsm/object_private.h"

#define SHORT_SIZE 3u     /* bytes of a head with u16 type and u8 size */
#define ESCAPE UINT16_MAX /* in place of a short type: a wide head follows */
#define ESCAPE_SIZE 2u

static bool is_short(CK_ATTRIBUTE_TYPE type, size_t size)
{
    return type < ESCAPE && size <= UINT8_MAX;
}

size_t object_list_size(enum object_form form, struct attributes attributes)
{
    size_t size = 0;

    for (unsigned i = 0; i < attributes.count; i++) {
        const struct attribute *attribute = &attributes.list[i];

        if (form == OBJECT_WIDE) {
            size += OBJECT_ATTRIBUTE_SIZE;
        } else {
            size += is_short(attribute->type, attribute->value.size)
                        ? SHORT_SIZE
                        : ESCAPE_SIZE + OBJECT_ATTRIBUTE_SIZE;
        }
        size += attribute->value.size;
    }
    return size;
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

/* Almost all stored attributes have a short head, and a starting node reads millions of them.
 * Returns false if no whole attribute of this kind follows. */
static bool read_short(struct bytes_reader *reader, struct attribute *attribute)
{
    const uint8_t *head = reader->next;

    if (reader->left < SHORT_SIZE || reader->left - SHORT_SIZE < head[2]) {
        return false;
    }
    *attribute =
        (struct attribute){head[0] | (CK_ATTRIBUTE_TYPE)head[1] << 8, {head + SHORT_SIZE, head[2]}};
    if (attribute->type == ESCAPE) {
        return false;
    }
    reader->next += SHORT_SIZE + attribute->value.size;
    reader->left -= SHORT_SIZE + attribute->value.size;
    return true;
}

static bool read_attribute(struct bytes_reader *reader, enum object_form form,
                           struct attribute *attribute)
{
    size_t size;

    if (form == OBJECT_COMPACT && read_short(reader, attribute)) {
        return true;
    }
    if (form == OBJECT_COMPACT && bytes_read_u16(reader) != ESCAPE) {
        return false;
    }
    attribute->type = bytes_read_u64(reader);
    size = bytes_read_u32(reader);
    if (form == OBJECT_COMPACT && is_short(attribute->type, size)) {
        return false; /* an object has only one encoding in each form */
    }
    attribute->value = bytes_read_span(reader, size);
    return !reader->failed && size <= ATTRIBUTE_SIZE_MAX;
}

QH_RESULT object_read_list(struct bytes encoded, enum object_form form, unsigned count,
                           struct attribute *ret_list)
{
    struct bytes_reader reader;

    bytes_reader_init(&reader, encoded.base, encoded.size);
    for (unsigned i = 0; i < count; i++) {
        if (!read_attribute(&reader, form, &ret_list[i]) ||
            (i > 0 && ret_list[i].type <= ret_list[i - 1].type)) {
            return QH_EMALFORMED;
        }
    }
    return reader.left == 0 ? QH_OK : QH_EMALFORMED;
}
