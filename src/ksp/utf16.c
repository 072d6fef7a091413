/* UTF-16 as RFC 2781 defines it. */
#include "ksp/utf16.h"

#include "base/utf8.h"

#define HIGH_FIRST 0xd800u
#define LOW_FIRST 0xdc00u
#define SURROGATES_END 0xe000u
#define PLANE_SIZE 0x10000u

struct bytes utf16_span(const uint16_t *text, size_t length_max)
{
    size_t length = 0;

    while (length <= length_max && text[length] != 0) {
        length++;
    }
    return (struct bytes){(const uint8_t *)text, length * sizeof *text};
}

bool utf16_equal(const uint16_t *left, const uint16_t *right)
{
    while (*left != 0 && *left == *right) {
        left++;
        right++;
    }
    return *left == *right;
}

static void write_utf8(struct bytes_writer *writer, uint32_t character)
{
    static const uint8_t leads[] = {0x00, 0xc0, 0xe0, 0xf0};
    unsigned more = character < 0x80 ? 0 : character < 0x800 ? 1 : character < PLANE_SIZE ? 2 : 3;

    bytes_write_u8(writer, (uint8_t)(leads[more] | character >> (6 * more)));
    while (more-- > 0) {
        bytes_write_u8(writer, (uint8_t)(0x80 | (character >> (6 * more) & 0x3f)));
    }
}

bool utf16_to_utf8(struct bytes units, char *ret_text, size_t room)
{
    struct bytes_reader reader;
    struct bytes_writer writer;

    bytes_reader_init(&reader, units.base, units.size);
    bytes_writer_init(&writer, ret_text, room);
    for (uint32_t unit = bytes_read_u16(&reader); unit != 0; unit = bytes_read_u16(&reader)) {
        if (unit >= HIGH_FIRST && unit < SURROGATES_END) {
            uint32_t low = bytes_read_u16(&reader);

            if (unit >= LOW_FIRST || low < LOW_FIRST || low >= SURROGATES_END) {
                return false;
            }
            unit = PLANE_SIZE + ((unit - HIGH_FIRST) << 10 | (low - LOW_FIRST));
        }
        write_utf8(&writer, unit);
    }
    bytes_write_u8(&writer, 0);
    return units.size % 2 == 0 && !writer.failed;
}

bool utf16_from_utf8(struct bytes text, uint16_t *ret_units, size_t room)
{
    size_t length = 0;

    if (room == 0 || !utf8_is_text((const char *)text.base, text.size)) {
        return false;
    }
    for (size_t at = 0; at < text.size;) {
        uint32_t character = text.base[at++];
        unsigned more = character < 0x80 ? 0 : character < 0xe0 ? 1 : character < 0xf0 ? 2 : 3;

        character &= more == 0 ? 0x7fu : 0x3fu >> more;
        while (more-- > 0) {
            character = character << 6 | (text.base[at++] & 0x3fu);
        }
        if (length + (character < PLANE_SIZE ? 1 : 2) >= room) {
            return false;
        }
        if (character >= PLANE_SIZE) {
            ret_units[length++] = (uint16_t)(HIGH_FIRST + ((character - PLANE_SIZE) >> 10));
            character = LOW_FIRST + (character & 0x3ffu);
        }
        ret_units[length++] = (uint16_t)character;
    }
    ret_units[length] = 0;
    return true;
}
