/* Formats and parses the names of keys, values, PINs and clients. */
#include "history/tag.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "history/splitmix.h"

const char *tag_text(struct tag tag, char ret_text[TAG_TEXT_ROOM])
{
    (void)snprintf(ret_text, TAG_TEXT_ROOM, "%016" PRIx64 "-%" PRIu64, tag.run, tag.number);
    return ret_text;
}

bool tag_run_parse(const char *text, size_t length, uint64_t *ret_run)
{
    char digits[TAG_RUN_LENGTH + 1] = "";

    if (length != TAG_RUN_LENGTH ||
        strspn(memcpy(digits, text, length), "0123456789abcdef") != length) {
        return false;
    }
    *ret_run = strtoull(digits, NULL, 16);
    return true;
}

static bool parse_number(const char *text, size_t length, uint64_t *ret_number)
{
    struct bytes digits = {(const uint8_t *)text, length};

    return (length < 2 || text[0] != '0') && number_take(&digits, UINT64_MAX, ret_number) &&
           digits.size == 0;
}

bool tag_parse(const char *text, size_t length, struct tag *ret_tag)
{
    struct tag tag;

    if (length < TAG_RUN_LENGTH + 2 || text[TAG_RUN_LENGTH] != '-' ||
        !tag_run_parse(text, TAG_RUN_LENGTH, &tag.run) ||
        !parse_number(text + TAG_RUN_LENGTH + 1, length - TAG_RUN_LENGTH - 1, &tag.number)) {
        return false;
    }
    *ret_tag = tag;
    return true;
}

/* ---- sets of tags ---- */

#define BUCKETS_MIN 1024u
#define TAGS_MAX (UINT32_C(1) << 31)

/* Return the bucket of @tag, or the free bucket where the tag belongs. */
static uint32_t *find_bucket(const struct tags *tags, struct tag tag)
{
    uint64_t hash = splitmix_hash(tag.run ^ (tag.number * SPLITMIX_STEP));
    uint32_t at = (uint32_t)hash & (tags->bucket_count - 1);

    while (tags->buckets[at] != 0 && !tag_equal(tags->list[tags->buckets[at] - 1], tag)) {
        at = (at + 1) & (tags->bucket_count - 1);
    }
    return &tags->buckets[at];
}

static QH_RESULT grow(struct tags *tags)
{
    uint32_t count = tags->bucket_count > 0 ? 2 * tags->bucket_count : BUCKETS_MIN;
    uint32_t *buckets = calloc(count, sizeof *buckets);
    struct tag *list = realloc(tags->list, count / 2 * sizeof *list);

    if (list != NULL) {
        tags->list = list;
    }
    if (buckets == NULL || list == NULL) {
        free(buckets);
        return QH_ENOMEM;
    }
    free(tags->buckets);
    tags->buckets = buckets;
    tags->bucket_count = count;
    for (uint32_t i = 0; i < tags->count; i++) {
        *find_bucket(tags, tags->list[i]) = i + 1;
    }
    return QH_OK;
}

void tags_close(struct tags *tags)
{
    free(tags->list);
    free(tags->buckets);
    *tags = (struct tags){0};
}

QH_RESULT tags_put(struct tags *tags, struct tag tag, uint32_t *ret_index)
{
    uint32_t *bucket;

    if (tags->count == tags->bucket_count / 2) {
        enum qh_err err = tags->count >= TAGS_MAX / 2 ? QH_ELIMIT : grow(tags);

        if (err != QH_OK) {
            return err;
        }
    }
    bucket = find_bucket(tags, tag);
    if (*bucket == 0) {
        tags->list[tags->count++] = tag;
        *bucket = tags->count;
    }
    *ret_index = *bucket - 1;
    return QH_OK;
}
