/* Chooses the size of TCP segments. */
#include "base/segment.h"

#include <string.h>

_Static_assert(SEGMENT_PROBE_SIZE % (1u + UINT8_MAX) == 0, "a whole number of names");

unsigned segment_step_down(unsigned size)
{
    return size == SEGMENT_FULL ? SEGMENT_SAFE : SEGMENT_LEAST;
}

/* Each name is its length of 255, and 255 more such bytes. */
void segment_write_probe(uint8_t ret_names[SEGMENT_PROBE_SIZE])
{
    memset(ret_names, UINT8_MAX, SEGMENT_PROBE_SIZE);
}
