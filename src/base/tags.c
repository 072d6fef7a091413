/* Encodes and compares tags. */
#include "base/tags.h"

#include <string.h>

/* The size of a value, by its type (KMIP 1.4, 9.1.1.3). 0: any size. */
static const uint8_t sizes[] = {[2] = 4, [3] = 8, [5] = 4, [6] = 8, [9] = 8, [10] = 4};

bool tags_may_have(const struct tag *tag)
{
    size_t length = strnlen(tag->name, UINT8_MAX + 1);

    return tag->type >= 1 && tag->type < sizeof sizes && length >= 1 && length <= UINT8_MAX &&
           (sizes[tag->type] == 0 || sizes[tag->type] == tag->value.size);
}

void tags_write(struct bytes_writer *writer, const struct tag *tag)
{
    size_t length = strlen(tag->name);

    bytes_write_u8(writer, (uint8_t)tag->type);
    bytes_write_u8(writer, (uint8_t)length);
    bytes_write_span(writer, tag->name, length + 1);
    bytes_write_u16(writer, (uint16_t)tag->value.size);
    bytes_write_span(writer, tag->value.base, tag->value.size);
    writer->failed = writer->failed || tag->value.size > UINT16_MAX;
}

bool tags_read(struct bytes_reader *reader, struct tag *ret_tag)
{
    struct bytes name;
    struct tag tag;

    if (reader->left == 0) {
        return false;
    }
    tag.type = bytes_read_u8(reader);
    name = bytes_read_span(reader, bytes_read_u8(reader) + 1u);
    tag.name = (const char *)name.base;
    tag.value = bytes_read_span(reader, bytes_read_u16(reader));
    if (reader->failed || strnlen(tag.name, name.size) != name.size - 1 || !tags_may_have(&tag)) {
        reader->failed = true;
        return false;
    }
    *ret_tag = tag;
    return true;
}

bool tags_read_name(struct bytes_reader *reader, struct bytes *ret_name)
{
    struct tag tag;

    while (tags_read(reader, &tag)) {
        if (tag.type == TAGS_NAME_TYPE && strcmp(tag.name, TAGS_NAME) == 0) {
            *ret_name = tag.value;
            return true;
        }
    }
    return false;
}

bool tags_valid(struct bytes tags)
{
    struct bytes_reader reader;
    struct tag tag;

    if (tags.size > TAGS_SIZE_MAX) {
        return false;
    }
    bytes_reader_init(&reader, tags.base, tags.size);
    while (tags_read(&reader, &tag)) {
    }
    return !reader.failed;
}

static bool has(struct bytes tags, const struct tag *wanted)
{
    struct bytes_reader reader;
    struct tag tag;

    bytes_reader_init(&reader, tags.base, tags.size);
    while (tags_read(&reader, &tag)) {
        if (tag.type == wanted->type && strcmp(tag.name, wanted->name) == 0 &&
            bytes_compare(tag.value, wanted->value) == 0) {
            return true;
        }
    }
    return false;
}

bool tags_have_name(struct bytes tags, struct bytes name)
{
    return has(tags, &(struct tag){TAGS_NAME_TYPE, TAGS_NAME, name});
}

bool tags_contain(struct bytes tags, struct bytes wanted)
{
    struct bytes_reader reader;
    struct tag tag;

    if (wanted.size > TAGS_SIZE_MAX) {
        return false;
    }
    bytes_reader_init(&reader, wanted.base, wanted.size);
    while (tags_read(&reader, &tag)) {
        if (!has(tags, &tag)) {
            return false;
        }
    }
    return !reader.failed;
}
