/* Chooses the generation of a recovered cluster.
 *
 * Nodes and clients follow the highest generation. Two recoveries or restores may know nothing of
 * each other, so each draws its generation from the clock, and the later one wins.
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
/* A recovery adds at most 128 to the generation of its millisecond. */
#define GENERATIONS_PER_MS 1000u
#define GENERATION_CLOCK_SLACK_S 60u

/* The lowest generation of this time. */
uint64_t generation_at(uint64_t unix_ms);

/* By how many seconds is the clock behind data of this @generation that was written at that time?
 * Returns 0 up to GENERATION_CLOCK_SLACK_S. */
uint64_t generation_clock_behind_s(uint64_t generation, uint64_t written_unix_s,
                                   uint64_t now_unix_ms);

struct generation_survivor {
    uint64_t now_unix_ms;
    uint64_t generation; /* before the recovery */
    unsigned format;     /* of its data directory */
    unsigned rank;       /* the count of data nodes whose names sort before its name */
    bool left_out;       /* It knows of another recovery, which the new generation must outrank. */
};

uint64_t generation_choose(const struct generation_survivor *survivor);

#endif
