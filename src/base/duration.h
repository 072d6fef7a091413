/* Durations as people write them: 30s, 10m, 12h, 7d, or several of these together, as 1h30m. */
#ifndef QH_BASE_DURATION_H
#define QH_BASE_DURATION_H

#include <stdbool.h>
#include <stdint.h>

#define DURATION_TEXT_ROOM 32u
#define DURATION_WORDS_ROOM 64u
/* For the refusal of a long duration, so that nobody tries 6m for six months. */
#define DURATION_UNITS "m is minutes, and a month is 30d"

/* Returns false if @text is not a duration or is more than UINT32_MAX seconds. Each number needs a
 * unit. */
bool duration_parse(const char *text, uint32_t *ret_seconds);

/* The shortest text that duration_parse() reads as @seconds. */
void duration_text(uint64_t seconds, char ret_text[DURATION_TEXT_ROOM]);
/* The same for people, as in "1 hour 30 minutes". Returns @ret_text. */
const char *duration_words(uint64_t seconds, char ret_text[DURATION_WORDS_ROOM]);

#endif
