/* Counts the operations that clients ask for, by kind, partition and outcome, and measures how long
 * they take.
 *
 * Each thread counts in its own memory, so counting takes no lock and shares no cache line. Readers
 * add up the counts of all threads. The counts of a thread that has ended are kept.
 *
 * Thread: any. */
#ifndef QH_NODE_OPCOUNT_H
#define QH_NODE_OPCOUNT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "node/request/request.h"
#include "base/histogram.h"

/* An operation's kind is its number in the protocol. The smaller numbers, which no operation has,
 * stand for the different ways of using a key. */
#define OPCOUNT_KINDS 222u

/* The maximum number of partitions that a thread counts separately, including deleted ones.
 * Operations in further partitions are counted as if they had no partition. */
#define OPCOUNT_PARTITIONS (4u * PARTITIONS_MAX)

enum opcount_outcome {
    OPCOUNT_OK,
    OPCOUNT_REFUSED,     /* the client may not do this: PINs, rights, rules */
    OPCOUNT_INVALID,     /* the request is wrong, or names something that does not exist */
    OPCOUNT_UNAVAILABLE, /* not possible here or now: the client asks another node */
    OPCOUNT_FAILED,      /* a fault of this node */
    OPCOUNT_OUTCOMES
};

struct opcount {
    uint64_t counts[OPCOUNT_KINDS][OPCOUNT_OUTCOMES];
    uint64_t wrong_pins;
};

/* The function for node->count. It counts a request that was answered and is about to be freed. */
void opcount_note(const struct request *request);

/* Remember how many keys the calling thread has open (node/view/keycache.h). opcount_note() calls
 * this for threads that use keys and free the requests. */
void opcount_note_keys(void);
unsigned opcount_read_keys(void);

/* Add up the counts of all threads for a partition. NULL stands for requests without a partition,
 * and for requests that were refused before the node looked at their partition. Returns false if
 * there are no counts. */
bool opcount_read(const uint8_t partition[PARTITION_ID_SIZE], struct opcount *ret_count);
void opcount_read_durations(struct histogram_total ret_totals[OPCOUNT_KINDS]);

/* All uses of keys, such as signatures, that clients asked for. */
struct opcount_uses {
    uint64_t used;
    uint64_t failed; /* failures that were not the client's fault */
    struct histogram_total durations;
};
void opcount_read_uses(struct opcount_uses *ret_uses);

/* Return the name of a kind, or NULL if there is no such kind. Owns: static storage. */
const char *opcount_kind(unsigned kind);
const char *opcount_outcome(enum opcount_outcome outcome);

#endif
