/* Finds the lines of a secret among other text. */
#include "crypto/recovery/pasted.h"

#include <string.h>

#include "base/paste.h"
#include "base/text.h"
#include "crypto/recovery/paper.h"
#include "crypto/recovery/shamir.h"

#define LINE_SYMBOLS 16u
#define GROUP_SYMBOLS 4u
#define BEGINS_WORD 0x80u /* a bit of a symbol */
#define NOWHERE SIZE_MAX
/* So many groups in a row are a secret, even if its first line is wrong. */
#define GROUPS_MIN 3u

/* The secret memory of a search. */
struct scratch {
    uint8_t window[LINE_SYMBOLS];
    uint8_t line[PAPER_LINE_SIZE];
    uint8_t data[SHAMIR_SHARE_SIZE];
    uint8_t symbols[]; /* the letters and digits of the text */
};

struct search {
    struct scratch *scratch;
    size_t count; /* of symbols */
    bool of_share;
};

/* ---- symbols ---- */

static size_t take_symbols(struct bytes text, uint8_t *ret_symbols)
{
    size_t length = paste_decode(text, ret_symbols);
    uint8_t begins = BEGINS_WORD;
    size_t count = 0;

    for (size_t i = 0; i < length; i++) {
        if (text_is_alnum(ret_symbols[i], "")) {
            ret_symbols[count++] = ret_symbols[i] | begins;
            begins = 0;
        } else {
            begins = BEGINS_WORD;
        }
    }
    return count;
}

/* The number of bytes that have the first @count symbols. */
static size_t size_of(struct bytes text, size_t count)
{
    struct paste paste = {.wide = false};
    uint8_t characters[PASTE_FEED_ROOM];
    size_t size = 0, seen = 0;

    while (seen < count) {
        size_t length = paste_feed(&paste, text.base[size++], characters);

        for (size_t i = 0; i < length; i++) {
            seen += text_is_alnum(characters[i], "");
        }
    }
    return size;
}

static bool is_border(const struct search *search, size_t index)
{
    return index >= search->count || (search->scratch->symbols[index] & BEGINS_WORD) != 0;
}

/* A word can have several groups, or a group and the number of the next line. */
static bool ends_group(const struct search *search, size_t index)
{
    size_t length = 0;

    while (length <= LINE_SYMBOLS && !is_border(search, index - length)) {
        length++;
    }
    return length % GROUP_SYMBOLS == 0;
}

/* Prose also has words of four letters, but not so many with digits. */
static bool has_groups(const struct search *search)
{
    unsigned groups = 0, with_digits = 0;
    bool digit = false;
    size_t length = 0;

    for (size_t i = 0; i < search->count && with_digits < GROUPS_MIN; i++) {
        digit = digit || (search->scratch->symbols[i] & ~BEGINS_WORD) <= '9';
        length++;
        if (is_border(search, i + 1)) {
            groups = length == GROUP_SYMBOLS ? groups + 1 : 0;
            with_digits += digit && groups >= GROUPS_MIN;
            digit = false;
            length = 0;
        }
    }
    return with_digits >= GROUPS_MIN;
}

/* ---- lines ---- */

/* If line @number begins at @index, store its data. */
static bool read_at(const struct search *search, unsigned number, size_t index)
{
    struct scratch *scratch = search->scratch;
    uint8_t place[PAPER_PLACE_SIZE] = {(uint8_t)number};
    struct shamir_head head;

    if (index + LINE_SYMBOLS > search->count) {
        return false;
    }
    for (unsigned i = 0; i < LINE_SYMBOLS; i++) {
        scratch->window[i] = scratch->symbols[index + i] & (uint8_t)~BEGINS_WORD;
    }
    if (search->of_share) {
        shamir_place(number, scratch->data, place);
    }
    if (!paper_read(place, (struct bytes){scratch->window, LINE_SYMBOLS}, scratch->line)) {
        return false;
    }
    memcpy(scratch->data + (size_t)(number - 1) * PAPER_DATA_SIZE, scratch->line, PAPER_DATA_SIZE);
    return !search->of_share ||
           shamir_look((struct bytes){scratch->data, SHAMIR_SHARE_SIZE}, &head) == QH_OK;
}

/* A check has only 16 bits, so as few places as possible are tried. */
static bool read_word_at(const struct search *search, unsigned number, size_t index)
{
    return is_border(search, index) && ends_group(search, index + LINE_SYMBOLS) &&
           read_at(search, number, index);
}

/* Return the end of line @number, which follows the line that ends at @after, or NOWHERE. */
static size_t read_next(const struct search *search, unsigned number, size_t after)
{
    for (size_t index = after; index <= after + PASTED_GAP_MAX; index++) {
        if (read_word_at(search, number, index)) {
            return index + LINE_SYMBOLS;
        }
    }
    return read_at(search, number, after) ? after + LINE_SYMBOLS : NOWHERE;
}

/* Read the lines that begin at @index, and return their number. */
static unsigned read_lines(const struct search *search, size_t index, size_t *ret_end)
{
    unsigned wanted = search->of_share ? SHAMIR_LINES : RECOVERY_LINES;
    size_t end = read_word_at(search, 1, index) ? index + LINE_SYMBOLS : NOWHERE;
    unsigned count = 0;

    while (end != NOWHERE) {
        *ret_end = end;
        count++;
        end = count < wanted ? read_next(search, count + 1, end) : NOWHERE;
    }
    return count;
}

static QH_RESULT find(struct search *search, struct bytes text, struct pasted *pasted)
{
    for (size_t i = 0; i < 2 * search->count; i++) {
        size_t end = 0;
        unsigned count;

        search->of_share = i % 2 == 0;
        count = read_lines(search, i / 2, &end);
        if (count == (search->of_share ? SHAMIR_LINES : RECOVERY_LINES)) {
            *pasted = (struct pasted){.skipped = size_of(text, i / 2), .used = size_of(text, end)};
            return secret_from(search->scratch->data, (size_t)count * PAPER_DATA_SIZE,
                               search->of_share ? &pasted->share : &pasted->whole);
        }
        if (count > pasted->line_count) {
            pasted->line_count = count;
            pasted->skipped = size_of(text, i / 2);
            pasted->used = size_of(text, end);
            pasted->of_share = search->of_share;
            pasted->mistyped = search->count - end >= LINE_SYMBOLS / 2;
        }
    }
    if (pasted->line_count == 0) {
        pasted->mistyped = has_groups(search);
    }
    return QH_OK;
}

QH_RESULT pasted_find(struct bytes text, struct pasted *ret_pasted)
{
    SECRET_SCOPED struct secret *memory = NULL;
    struct pasted pasted = {.whole = NULL};
    struct search search;
    enum qh_err err = secret_new(sizeof(struct scratch) + text.size, &memory);

    if (err != QH_OK) {
        return err;
    }
    search.scratch = (struct scratch *)secret_bytes(memory);
    search.count = take_symbols(text, search.scratch->symbols);
    err = find(&search, text, &pasted);
    if (err == QH_OK) {
        *ret_pasted = pasted;
    }
    return err;
}
