/* Chooses the generation of a recovered cluster.
 *
 * Two nodes may each be forced into a new cluster, unaware of the other. With the same generation
 * neither would be left out, although their logs differ. So each data node draws from its own
 * series of generations: those with one remainder, which follows from the order of the names.
 *
 * Pure. Thread: any. */
#ifndef QH_HSM_GENERATION_H
#define QH_HSM_GENERATION_H

#include <stdbool.h>
#include <stdint.h>

#define GENERATION_SERIES 64u /* the generations of two survivors differ modulo this number */

struct generation_survivor {
    uint64_t generation; /* before the recovery */
    unsigned format;     /* of its data directory */
    unsigned rank;       /* the count of data nodes whose names sort before its name */
    bool left_out;       /* It knows of another recovery, which the new generation must outrank. */
};

uint64_t generation_choose(const struct generation_survivor *survivor);

#endif
