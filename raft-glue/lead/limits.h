/* Derives all time limits of leadership from the configured minimums, a round trip and the time of
 * a disk write. A pure function. */
#ifndef QH_GLUE_LEAD_LIMITS_H
#define QH_GLUE_LEAD_LIMITS_H

#include <stdbool.h>

#define LEAD_ELECTION_ROUND_TRIPS 2u /* the pre-vote and the vote */

/* The shortest time-outs. */
struct lead_timing {
    unsigned election_ms;
    unsigned heartbeat_ms;
    unsigned silence_ms; /* of a leader, until its followers give it up */
    unsigned grace_ms; /* from a leader's death to the first election, and between two candidates */
    bool constant;     /* Distance lengthens no time-out, so that the simulator can starve them. */
};

struct lead_limits {
    unsigned election_ms; /* libraft's time-out */
    /* A peer may be silent for so long. Earlier silences raise this up to @silence_max_ms. */
    unsigned silence_ms, standby_silence_ms, silence_max_ms;
    unsigned deaf_ms;    /* the same for a leader that has long acknowledged no packets */
    unsigned contact_ms; /* A leader may hear no majority for so long. */
    /* The time of an election: two round trips, and the writes of term and vote at two nodes. It is
     * at most @election_ms, so that one bad connection does not delay the other voters. */
    unsigned round_ms;
    unsigned turn_ms; /* the same, but at least the grace period */
    unsigned step_ms; /* A voter is in step while it is behind for less than this. */
    /* A peer gets a heartbeat at every so many ticks of libraft. */
    unsigned heartbeat_ticks, standby_heartbeat_ticks;
};

struct lead_limits lead_limits(const struct lead_timing *timing, unsigned round_trip_ms,
                               unsigned write_ms);

#endif
