/* Reads and writes the tags of an object, the value of CKA_QUADHSM_TAGS. Each tag is
 *
 *   u8 type (enum quadhsm_tag_type), u8 size of the name, the name, u8 zero,
 *   u16 size of the value (little-endian), the value
 *
 * Pure. Thread: any. */
#ifndef QH_BASE_TAGS_H
#define QH_BASE_TAGS_H

#include "base/bytes.h"
#include "base/limits.h"

#define TAGS_NAME "Name"
#define TAGS_NAME_TYPE 7u  /* a text */
#define TAGS_NAMES_MAX 16u /* of one object */

struct tag {
    unsigned type;
    const char *name;
    struct bytes value;
};

/* Has @tag a known type, a name of 1 to 255 bytes, and a value whose size fits the type? */
bool tags_may_have(const struct tag *tag);
/* @tag has passed tags_may_have(). The writer fails if it has no room. */
void tags_write(struct bytes_writer *writer, const struct tag *tag);
/* Read the next tag, which points into the reader's bytes. Returns false at the end, and for a
 * malformed tag; the reader has then failed. */
bool tags_read(struct bytes_reader *reader, struct tag *ret_tag);

/* Read on to the next name (QUADHSM_TAG_NAME). Returns false if there is no more. */
bool tags_read_name(struct bytes_reader *reader, struct bytes *ret_name);
bool tags_have_name(struct bytes tags, struct bytes name);

/* Is @tags a list of tags within TAGS_SIZE_MAX? */
bool tags_valid(struct bytes tags);
/* Is @wanted such a list, and is each of its tags in @tags? */
bool tags_contain(struct bytes tags, struct bytes wanted);

#endif
