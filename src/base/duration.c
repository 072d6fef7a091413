/* Parses and formats durations. */
#include "base/duration.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

#include "base/number.h"

static const struct {
    char letter;
    uint32_t seconds;
    const char *word;
} units[] = {{'d', 86400, "day"}, {'h', 3600, "hour"}, {'m', 60, "minute"}, {'s', 1, "second"}};
#define UNITS (sizeof units / sizeof units[0])

/* Return the seconds in the unit @letter, or 0 for an unknown unit. */
static uint32_t unit_seconds(char letter)
{
    for (size_t i = 0; i < UNITS; i++) {
        if (units[i].letter == letter) {
            return units[i].seconds;
        }
    }
    return 0;
}

bool duration_parse(const char *text, uint32_t *ret_seconds)
{
    uint64_t sum = 0;

    if (*text == '\0') {
        return false;
    }
    while (*text != '\0') {
        unsigned number;

        text = number_scan(text, UINT32_MAX, &number);
        if (text == NULL || unit_seconds(*text) == 0) {
            return false;
        }
        sum += (uint64_t)number * unit_seconds(*text++);
        if (sum > UINT32_MAX) {
            return false;
        }
    }
    *ret_seconds = (uint32_t)sum;
    return true;
}

void duration_text(uint64_t seconds, char ret_text[DURATION_TEXT_ROOM])
{
    size_t at = 0;

    (void)snprintf(ret_text, DURATION_TEXT_ROOM, "0s");
    for (size_t i = 0; i < UNITS; i++) {
        uint64_t number = seconds / units[i].seconds;

        seconds %= units[i].seconds;
        if (number > 0) {
            at += (size_t)snprintf(ret_text + at, DURATION_TEXT_ROOM - at, "%" PRIu64 "%c", number,
                                   units[i].letter);
        }
    }
}

const char *duration_words(uint64_t seconds, char ret_text[DURATION_WORDS_ROOM])
{
    size_t at = 0;

    (void)snprintf(ret_text, DURATION_WORDS_ROOM, "0 seconds");
    for (size_t i = 0; i < UNITS; i++) {
        uint64_t number = seconds / units[i].seconds;

        seconds %= units[i].seconds;
        if (number > 0) {
            at += (size_t)snprintf(ret_text + at, DURATION_WORDS_ROOM - at, "%s%" PRIu64 " %s%s",
                                   at > 0 ? " " : "", number, units[i].word, number > 1 ? "s" : "");
        }
    }
    return ret_text;
}
