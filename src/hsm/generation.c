/* Chooses the generation of a recovered cluster. */
#include "hsm/generation.h"

#include "base/number.h"
#include "hsm/formats.h"

/* Generations count from 2026-01-01. Then they stay exact in JSON, where numbers have 53 bits, for
 * more than two centuries. */
#define EPOCH_UNIX_MS UINT64_C(1767225600000)

/* Builds without replicas have fewer series. While a member may run such a build, this one takes
 * equally small steps, so that either can outrank the other. */
#define OLDER_SERIES 16u
/* The releases, which read up to this format version, take the next number on every node. */
#define RELEASED_FORMAT 6u

_Static_assert(GENERATION_SERIES >= NODES_MAX, "each node needs its own series");
_Static_assert(GENERATION_SERIES % OLDER_SERIES == 0, "a series must lie within the older one");

uint64_t generation_at(uint64_t unix_ms)
{
    return unix_ms > EPOCH_UNIX_MS ? (unix_ms - EPOCH_UNIX_MS) * GENERATIONS_PER_MS : 0;
}

uint64_t generation_clock_behind_s(uint64_t generation, uint64_t written_unix_s,
                                   uint64_t now_unix_ms)
{
    uint64_t data_s =
        number_max(written_unix_s, (EPOCH_UNIX_MS + generation / GENERATIONS_PER_MS) / 1000);
    uint64_t now_s = now_unix_ms / 1000;

    return data_s > now_s + GENERATION_CLOCK_SLACK_S ? data_s - now_s : 0;
}

uint64_t generation_choose(const struct generation_survivor *survivor)
{
    unsigned series =
        survivor->format >= formats_version(FEATURE_REPLICAS) ? GENERATION_SERIES : OLDER_SERIES;
    unsigned remainder = (survivor->rank + 2) % series; /* the first node goes from 1 to 2 */
    uint64_t generation = survivor->generation + (survivor->format <= RELEASED_FORMAT ? 2 : 1);

    if (survivor->format >= formats_version(FEATURE_CLOCK_GENERATIONS)) {
        generation = number_max(generation, generation_at(survivor->now_unix_ms) + 1);
    }
    while (generation % series != remainder) {
        generation++;
    }
    return generation + (survivor->left_out ? series : 0);
}
