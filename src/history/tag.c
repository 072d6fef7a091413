/* Formats and parses the names of keys, values, PINs and clients. */
#include "history/tag.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/number.h"

void tag_text(struct tag tag, char ret_text[TAG_TEXT_ROOM])
{
    (void)snprintf(ret_text, TAG_TEXT_ROOM, "%016" PRIx64 "-%" PRIu64, tag.run, tag.number);
}

bool tag_run_parse(const char *text, size_t length, uint64_t *ret_run)
{
    uint64_t run = 0;

    if (length != TAG_RUN_LENGTH) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        unsigned digit = text[i] >= '0' && text[i] <= '9'   ? (unsigned)(text[i] - '0')
                         : text[i] >= 'a' && text[i] <= 'f' ? (unsigned)(text[i] - 'a') + 10
                                                            : 16;

        if (digit == 16) {
            return false;
        }
        run = run << 4 | digit;
    }
    *ret_run = run;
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
