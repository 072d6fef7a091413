/* Reads and writes TTLV, the binary encoding of KMIP (1.4, 9.1.1). An item is a tag of 3 bytes, a
 * type of 1, a length of 4 and a value that is padded to a multiple of 8. Numbers are big-endian.
 * This file knows no tags; schema.h says which items a structure may have. Thread: any. */
#ifndef QH_GATEWAY_KMIP_TTLV_H
#define QH_GATEWAY_KMIP_TTLV_H

#include "base/bytes.h"
#include "gateway/core/wipe.h"

#define TTLV_HEAD_SIZE 8u
#define TTLV_DEPTH_MAX 16u /* structures within each other */

enum ttlv_type {
    TTLV_STRUCTURE = 1,
    TTLV_INTEGER,
    TTLV_LONG_INTEGER,
    TTLV_BIG_INTEGER,
    TTLV_ENUMERATION,
    TTLV_BOOLEAN,
    TTLV_TEXT,
    TTLV_BYTES,
    TTLV_DATE_TIME,
    TTLV_INTERVAL,
    TTLV_DATE_TIME_EXTENDED
};

/* The value is borrowed, and has no padding. An absent item is all zeros. */
struct ttlv {
    uint32_t tag;
    enum ttlv_type type;
    struct bytes value;
};

/* Read the tag, the type and the length. The value has no base. */
struct ttlv ttlv_head(const uint8_t head[TTLV_HEAD_SIZE]);
/* Returns NULL if @items is a sequence of well-formed items, and otherwise what is wrong. */
const char *ttlv_check(struct bytes items);
/* Take the first item off *rest. Returns false at the end, and for a malformed item. */
bool ttlv_next(struct bytes *rest, struct ttlv *ret_item);
/* The same, but skip items with other tags. */
bool ttlv_next_of(struct bytes *rest, uint32_t tag, struct ttlv *ret_item);
/* The first item with @tag in @structure, or an absent item. */
struct ttlv ttlv_find(struct ttlv structure, uint32_t tag);
/* The value of a number, a Boolean or a time. Other items give 0. */
int64_t ttlv_number(struct ttlv item);
/* The value of the item with @tag in @structure, or @otherwise. */
int64_t ttlv_find_number(struct ttlv structure, uint32_t tag, int64_t otherwise);
/* Have both the same type and value? This does not take constant time. */
bool ttlv_same(struct ttlv left, struct ttlv right);
const char *ttlv_type_name(enum ttlv_type type);

/* Make an item of a type with a fixed size. Owns: the item borrows @room. */
struct ttlv ttlv_of_number(uint32_t tag, enum ttlv_type type, int64_t number, uint8_t room[8]);

/* A zeroed struct is empty. Without memory, @failed stays true and nothing more is written.
 * Owns: wipe_clear() of @buffer. */
struct ttlv_writer {
    struct wipe_buffer buffer;
    bool failed;
};

void ttlv_put(struct ttlv_writer *writer, uint32_t tag, enum ttlv_type type, struct bytes value);
void ttlv_put_number(struct ttlv_writer *writer, uint32_t tag, enum ttlv_type type, int64_t number);
void ttlv_put_text(struct ttlv_writer *writer, uint32_t tag, const char *text);
/* Begin a structure. Pass the result to ttlv_close() after its items. */
size_t ttlv_open(struct ttlv_writer *writer, uint32_t tag);
void ttlv_close(struct ttlv_writer *writer, size_t start);
/* Take back all that follows the first @size bytes. */
void ttlv_rewind(struct ttlv_writer *writer, size_t size);

#endif
