/* Chooses the generation of a recovered cluster. */
#include "hsm/generation.h"

#include "hsm/formats.h"

/* Builds without replicas have fewer series. While a member may run such a build, this one takes
 * equally small steps, so that either can outrank the other. */
#define OLDER_SERIES 16u
/* The releases, which read up to this format version, take the next number on every node. */
#define RELEASED_FORMAT 6u

_Static_assert(GENERATION_SERIES >= NODES_MAX, "each node needs its own series");
_Static_assert(GENERATION_SERIES % OLDER_SERIES == 0, "a series must lie within the older one");

uint64_t generation_choose(const struct generation_survivor *survivor)
{
    unsigned series =
        survivor->format >= formats_version(FEATURE_REPLICAS) ? GENERATION_SERIES : OLDER_SERIES;
    unsigned remainder = (survivor->rank + 2) % series; /* the first node goes from 1 to 2 */
    uint64_t generation = survivor->generation + (survivor->format <= RELEASED_FORMAT ? 2 : 1);

    while (generation % series != remainder) {
        generation++;
    }
    return generation + (survivor->left_out ? series : 0);
}
