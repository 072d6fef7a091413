/* Decides whether this node is far behind its leader, and estimates its progress. Pure functions:
 * the caller passes a sample at each tick.
 *
 * A node begins to catch up when its log is empty, when it gets a snapshot, when it lacks more than
 * LAG_ENTRIES_MAX committed entries, or when it has lacked one for LAG_MS. A node that has not
 * joined yet may lack none, and is also behind without a leader. A node has caught up when it
 * applies within LAG_MS what the leader had committed. A member without a leader does not know what
 * it lacks, and so is not behind. */
#ifndef QH_GLUE_LOG_LAG_H
#define QH_GLUE_LOG_LAG_H

#include <stdbool.h>
#include <stdint.h>

#define LAG_ENTRIES_MAX 256u
#define LAG_MS 2000u
#define LAG_LEADERLESS_MS                                                                   \
    2000u                 /* A member stays behind for this long, which covers an election. \
                           */
#define LAG_RATE_MS 1000u /* between two measurements of the speed */

struct lag_sample {
    uint64_t now_ms;
    bool joined; /* It is a voter or a standby. */
    bool leading, following;
    uint64_t leader_commit; /* 0: no leader has told it */
    uint64_t last_index, applied_index;
    uint64_t log_size; /* bytes of entries that were written since the start */
    /* The snapshot that arrives in parts. Index 0: none. */
    uint64_t snapshot_index, snapshot_size, snapshot_received;
    uint64_t arriving_size; /* bytes of a large message that has not arrived completely */
};

/* All zeros is a valid start. */
struct lag {
    bool behind;
    /* While @behind: */
    unsigned percent;  /* below 100; it never falls */
    uint32_t left_s;   /* 0: no estimate, as while the speed still rises at the beginning */
    uint64_t moved_ms; /* when something last arrived */

    struct lag_sample last;
    /* The rest is private. */
    uint64_t leader_ms;     /* when it last followed a leader */
    uint64_t mark, mark_ms; /* a commit index of the leader, and since when it is known */
    uint64_t done_size;     /* bytes that have arrived */
    double done_share;      /* from 0 to 1 */
    uint64_t entries, entries_size;
    bool steady;                   /* the speed has stopped rising, so @rate is usable */
    uint64_t rate;                 /* bytes a second, smoothed */
    uint64_t rated_size, rated_ms; /* @done_size at the last measurement */
};

void lag_look(struct lag *lag, const struct lag_sample *sample);

#endif
