/* Finds the name that a mistyped word probably means. See similar.h. */
#include "cli/term/similar.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/number.h"

#define TWO_EDITS_LENGTH_MIN 6u
#define PREFIX_LENGTH_MIN 3u
#define PREFIX_DISTANCE 3u /* A typing error is more likely than an abbreviation. */

static bool same(char a, char b)
{
    return tolower((unsigned char)a) == tolower((unsigned char)b);
}

/* Compute the optimal string alignment distance, which counts a swap of neighbours as one edit. */
static unsigned count_edits(const char *a, size_t a_length, const char *b, size_t b_length)
{
    unsigned edits[SIMILAR_LENGTH_MAX + 1][SIMILAR_LENGTH_MAX + 1] = {{0}};

    for (unsigned i = 0; i <= a_length; i++) {
        for (unsigned k = 0; k <= b_length; k++) {
            if (i == 0 || k == 0) {
                edits[i][k] = i + k;
                continue;
            }
            edits[i][k] =
                (unsigned)number_min(number_min(edits[i - 1][k], edits[i][k - 1]) + 1,
                                     edits[i - 1][k - 1] + (same(a[i - 1], b[k - 1]) ? 0 : 1));
            if (i > 1 && k > 1 && same(a[i - 1], b[k - 2]) && same(a[i - 2], b[k - 1])) {
                edits[i][k] = (unsigned)number_min(edits[i][k], edits[i - 2][k - 2] + 1);
            }
        }
    }
    return edits[a_length][b_length];
}

bool similar_offer(struct similar *similar, const char *name)
{
    size_t length = strlen(name);
    size_t shorter = length < similar->length ? length : similar->length;
    unsigned distance;

    if (shorter < 2 || length > SIMILAR_LENGTH_MAX || similar->length > SIMILAR_LENGTH_MAX) {
        return false;
    }
    distance = count_edits(similar->typed, similar->length, name, length);
    if (distance > (similar->length >= TWO_EDITS_LENGTH_MIN ? 2u : 1u)) {
        if (shorter < PREFIX_LENGTH_MIN || strncasecmp(similar->typed, name, shorter) != 0) {
            return false;
        }
        distance = PREFIX_DISTANCE;
    }
    if (similar->best != NULL && similar->distance <= distance) {
        return false;
    }
    similar->best = name;
    similar->distance = distance;
    return true;
}

bool similar_is_among(const char *word, size_t length, const char *words)
{
    while (*words != '\0') {
        size_t one = strcspn(words, " ");

        if (one == length && strncasecmp(words, word, length) == 0) {
            return true;
        }
        words += one + (words[one] == ' ');
    }
    return false;
}
