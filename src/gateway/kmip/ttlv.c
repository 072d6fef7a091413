/* The codec of TTLV. See ttlv.h. */
#include "gateway/kmip/ttlv.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/number.h"
#include "base/text.h"

static const struct {
    const char *name;
    uint8_t size; /* of a value; 0: any multiple of @unit */
    uint8_t unit;
    bool is_signed;
} types[] = {
    [TTLV_STRUCTURE] = {"Structure", 0, 8, false},
    [TTLV_INTEGER] = {"Integer", 4, 1, true},
    [TTLV_LONG_INTEGER] = {"Long Integer", 8, 1, true},
    [TTLV_BIG_INTEGER] = {"Big Integer", 0, 8, true},
    [TTLV_ENUMERATION] = {"Enumeration", 4, 1, false},
    [TTLV_BOOLEAN] = {"Boolean", 8, 1, false},
    [TTLV_TEXT] = {"Text String", 0, 1, false},
    [TTLV_BYTES] = {"Byte String", 0, 1, false},
    [TTLV_DATE_TIME] = {"Date-Time", 8, 1, true},
    [TTLV_INTERVAL] = {"Interval", 4, 1, false},
    [TTLV_DATE_TIME_EXTENDED] = {"Date-Time Extended", 8, 1, true},
};

static bool is_type(enum ttlv_type type)
{
    return type >= TTLV_STRUCTURE && type <= TTLV_DATE_TIME_EXTENDED;
}

static size_t padding_of(size_t size)
{
    return (8 - size % 8) % 8;
}

/* ---- reading ---- */

struct ttlv ttlv_head(const uint8_t head[TTLV_HEAD_SIZE])
{
    return (struct ttlv){(uint32_t)number_get_big(head, 3),
                         (enum ttlv_type)head[3],
                         {NULL, (size_t)number_get_big(head + 4, 4)}};
}

static const char *take(struct bytes *rest, struct ttlv *ret_item)
{
    struct ttlv item;
    size_t size, left;

    if (rest->size < TTLV_HEAD_SIZE) {
        return "an item ends within its head";
    }
    item = ttlv_head(rest->base);
    item.value.base = rest->base + TTLV_HEAD_SIZE;
    size = item.value.size;
    left = rest->size - TTLV_HEAD_SIZE;
    if (item.tag >> 16 != 0x42 && item.tag >> 16 != 0x54) {
        return "a tag begins with neither 0x42 nor 0x54";
    }
    if (!is_type(item.type)) {
        return "an item has an unknown type";
    }
    if (size > left || padding_of(size) > left - size) {
        return "an item is longer than the structure around it";
    }
    if (types[item.type].size != 0 ? size != types[item.type].size
                                   : size % types[item.type].unit != 0) {
        return "the length of an item does not fit its type";
    }
    if (item.type == TTLV_BOOLEAN && number_get_big(item.value.base, size) > 1) {
        return "a Boolean is neither 0 nor 1";
    }
    size += padding_of(size);
    *rest = (struct bytes){item.value.base + size, left - size};
    *ret_item = item;
    return NULL;
}

const char *ttlv_check(struct bytes items)
{
    struct bytes open[TTLV_DEPTH_MAX + 1] = {items};
    unsigned depth = 0;

    while (depth > 0 || open[0].size > 0) {
        struct ttlv item;
        const char *why;

        if (open[depth].size == 0) {
            depth--;
        } else if ((why = take(&open[depth], &item)) != NULL) {
            return why;
        } else if (item.type == TTLV_STRUCTURE && depth == TTLV_DEPTH_MAX) {
            return "structures are nested more than 16 deep";
        } else if (item.type == TTLV_STRUCTURE) {
            open[++depth] = item.value;
        }
    }
    return NULL;
}

bool ttlv_next(struct bytes *rest, struct ttlv *ret_item)
{
    return take(rest, ret_item) == NULL;
}

bool ttlv_next_of(struct bytes *rest, uint32_t tag, struct ttlv *ret_item)
{
    struct ttlv item;

    while (ttlv_next(rest, &item)) {
        if (item.tag == tag) {
            *ret_item = item;
            return true;
        }
    }
    return false;
}

struct ttlv ttlv_find(struct ttlv structure, uint32_t tag)
{
    struct ttlv item = {0};

    if (structure.type == TTLV_STRUCTURE) {
        (void)ttlv_next_of(&structure.value, tag, &item);
    }
    return item;
}

int64_t ttlv_number(struct ttlv item)
{
    uint64_t number;

    if (!is_type(item.type) || item.value.size != types[item.type].size) {
        return 0;
    }
    number = number_get_big(item.value.base, item.value.size);
    return item.value.size == 4 && types[item.type].is_signed ? (int32_t)(uint32_t)number
                                                              : (int64_t)number;
}

int64_t ttlv_find_number(struct ttlv structure, uint32_t tag, int64_t otherwise)
{
    struct ttlv item = ttlv_find(structure, tag);

    return item.tag != 0 ? ttlv_number(item) : otherwise;
}

bool ttlv_same(struct ttlv left, struct ttlv right)
{
    return left.type == right.type && bytes_compare(left.value, right.value) == 0;
}

const char *ttlv_type_name(enum ttlv_type type)
{
    return is_type(type) ? types[type].name : "unknown";
}

/* ---- writing ---- */

struct ttlv ttlv_of_number(uint32_t tag, enum ttlv_type type, int64_t number, uint8_t room[8])
{
    QH_ASSERT(is_type(type));
    QH_ASSERT(types[type].size != 0);
    number_put_big(room, types[type].size, (uint64_t)number);
    return (struct ttlv){tag, type, {room, types[type].size}};
}

void ttlv_put(struct ttlv_writer *writer, uint32_t tag, enum ttlv_type type, struct bytes value)
{
    static const uint8_t zeros[8];
    uint8_t head[TTLV_HEAD_SIZE];

    number_put_big(head, 3, tag);
    head[3] = (uint8_t)type;
    number_put_big(head + 4, 4, value.size);
    writer->failed = writer->failed || !wipe_append(&writer->buffer, head, sizeof head) ||
                     !wipe_append(&writer->buffer, value.base, value.size) ||
                     !wipe_append(&writer->buffer, zeros, padding_of(value.size));
}

void ttlv_put_number(struct ttlv_writer *writer, uint32_t tag, enum ttlv_type type, int64_t number)
{
    uint8_t room[8];

    ttlv_put(writer, tag, type, ttlv_of_number(tag, type, number, room).value);
}

void ttlv_put_text(struct ttlv_writer *writer, uint32_t tag, const char *text)
{
    ttlv_put(writer, tag, TTLV_TEXT, text_bytes(text));
}

size_t ttlv_open(struct ttlv_writer *writer, uint32_t tag)
{
    ttlv_put(writer, tag, TTLV_STRUCTURE, (struct bytes){NULL, 0});
    return writer->buffer.size;
}

void ttlv_close(struct ttlv_writer *writer, size_t start)
{
    if (!writer->failed) {
        number_put_big(writer->buffer.base + start - 4, 4, writer->buffer.size - start);
    }
}

void ttlv_rewind(struct ttlv_writer *writer, size_t size)
{
    if (size < writer->buffer.size) {
        sodium_memzero(writer->buffer.base + size, writer->buffer.size - size);
        writer->buffer.size = size;
    }
}
