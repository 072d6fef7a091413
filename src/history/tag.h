/* Formats and parses tags, the names that a run gives to keys, values, PINs and clients. A tag is
 * never used twice, not even by runs on different hosts. Pure. Thread: any. */
#ifndef QH_HISTORY_TAG_H
#define QH_HISTORY_TAG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* The text form is the run in 16 hexadecimal digits, '-' and the number: 00c3a1f09b7d5e24-17. Both
 * parts are 0 in the tag that means "none". */
struct tag {
    uint64_t run, number;
};

#define TAG_RUN_LENGTH 16u /* digits */
#define TAG_TEXT_ROOM 38u

/* Returns @ret_text. */
const char *tag_text(struct tag tag, char ret_text[TAG_TEXT_ROOM]);
/* Returns false if @text is not in the format of tag_text(). */
bool tag_parse(const char *text, size_t length, struct tag *ret_tag);
bool tag_run_parse(const char *text, size_t length, uint64_t *ret_run);

static inline bool tag_is_none(struct tag tag)
{
    return tag.run == 0 && tag.number == 0;
}

static inline bool tag_equal(struct tag left, struct tag right)
{
    return left.run == right.run && left.number == right.number;
}

/* Numbers tags from 0 in the order of their insertion, so that the caller can keep data about them
 * in arrays. Thread: one. */
#define TAGS_NONE UINT32_MAX

struct tags {
    struct tag *list; /* by index */
    uint32_t count;
    uint32_t *buckets; /* index + 1; 0: free */
    uint32_t bucket_count;
};

void tags_close(struct tags *tags);
/* Return the index of @tag, and add the tag if it is new. Errors: QH_ENOMEM; QH_ELIMIT after 2^30
 * tags. */
QH_RESULT tags_put(struct tags *tags, struct tag tag, uint32_t *ret_index);

#endif
