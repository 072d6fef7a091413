/* The names of KMIP's tags. See words.h. */
#include "gateway/kmip/words.h"

#include <stddef.h>

#define FIRST_TAG 0x420000u
#define NAME(constant, number, name) [(number)-FIRST_TAG] = (name),

static const char *const names[] = {WORDS_TAGS(NAME)};

const char *words_name(uint32_t tag)
{
    return tag - FIRST_TAG < sizeof names / sizeof *names ? names[tag - FIRST_TAG] : NULL;
}
