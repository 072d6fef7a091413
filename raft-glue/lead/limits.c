/* Computes the time limits. base/distance.h has the rule for a distance. */
#include "raft-glue/lead/limits.h"

#include "base/distance.h"
#include "base/number.h"

#define DEAF_HEARTBEATS                                                                           \
    2u                     /* A leader that receives nothing may be silent for so many intervals, \
                            */
#define DEAF_SHARE 4u      /* and for this part of the usual silence. */
#define STEP_SLACK_MS 200u /* for the disk and the ticks of a voter that is in step */
/* At least so many heartbeats fit into the silence that a server allows. */
#define VOTER_HEARTBEATS 6u
#define STANDBY_HEARTBEATS 4u
/* The server may measure a shorter round trip, and then allows only five intervals. */
#define HEARTBEAT_TICKS_MAX 3u

/* A queue lengthens the round trip, so fewer heartbeats also relieve a full line. */
static unsigned heartbeat_ticks(const struct lead_timing *timing, unsigned interval_ms)
{
    return (unsigned)number_min(interval_ms / timing->heartbeat_ms, HEARTBEAT_TICKS_MAX);
}

struct lead_limits lead_limits(const struct lead_timing *timing, unsigned round_trip_ms,
                               unsigned write_ms)
{
    unsigned trip_ms = (unsigned)number_min(round_trip_ms, DISTANCE_MAX_MS);
    unsigned far_ms = timing->constant ? 0 : trip_ms;
    unsigned near_standby_ms = (unsigned)number_max(timing->election_ms / 2, timing->silence_ms);
    struct lead_limits limits = {
        .election_ms = distance_limit_ms(timing->election_ms, LEAD_ELECTION_ROUND_TRIPS, far_ms),
        .silence_ms = distance_limit_ms(timing->silence_ms, 0, far_ms),
        .standby_silence_ms = distance_limit_ms(near_standby_ms, 0, far_ms),
        .step_ms = 2 * trip_ms + STEP_SLACK_MS,
    };

    /* libraft gives up a leader after two time-outs at the latest. */
    limits.silence_max_ms = 2 * limits.election_ms;
    limits.deaf_ms = (unsigned)number_max((uint64_t)DEAF_HEARTBEATS * timing->heartbeat_ms,
                                          limits.silence_ms / DEAF_SHARE);
    /* libraft needs up to two time-outs to notice the loss of the majority. One is enough if it has
     * grown with the distance. Near nodes keep both, which a busy machine may need. */
    limits.contact_ms = (unsigned)number_max(2ull * timing->election_ms, limits.election_ms);
    limits.round_ms = (unsigned)number_min(
        (uint64_t)LEAD_ELECTION_ROUND_TRIPS * trip_ms + 4ull * write_ms, limits.election_ms);
    limits.turn_ms = (unsigned)number_max(limits.round_ms, timing->grace_ms);
    limits.heartbeat_ticks = heartbeat_ticks(timing, limits.silence_ms / VOTER_HEARTBEATS);
    limits.standby_heartbeat_ticks = heartbeat_ticks(timing, near_standby_ms / STANDBY_HEARTBEATS);
    return limits;
}
