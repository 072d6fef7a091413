/* Tells how long the data of a connection has waited for an acknowledgement. The peer's kernel
 * sends acknowledgements, so a busy or frozen peer causes no wait. Pure functions. */
#ifndef QH_GLUE_NET_FLIGHT_H
#define QH_GLUE_NET_FLIGHT_H

#include <stdbool.h>
#include <stdint.h>

#define FLIGHT_BLOCKED_MS 1000u /* the least time until FLIGHT_BLOCKED */

/* The states are in the order of the time without an acknowledgement. */
enum flight_state {
    FLIGHT_MOVING,
    FLIGHT_OVERDUE, /* A packet was probably lost. */
    FLIGHT_STALLED, /* TCP should have repaired a loss by now. */
    FLIGHT_BLOCKED, /* Several retransmissions have failed, and their size may be the cause. */
};

struct flight_sample {
    uint64_t acked_size;   /* since the connection began */
    unsigned unacked_size; /* sent, but not acknowledged */
    unsigned sacked_count; /* segments that have arrived behind a missing one */
    unsigned round_trip_ms;
    unsigned deviation_ms; /* of the round trip */
};

/* Zeroes are the state of a new connection. */
struct flight {
    enum flight_state state;
    struct flight_sample last;
    uint64_t since_ms; /* the first sample of this wait */
    uint64_t acked_ms; /* the last sample with a new acknowledgement */
    bool large;        /* The wait began with more data than the least segment holds. */
};

void flight_update(struct flight *flight, const struct flight_sample *sample, uint64_t now_ms);

/* The time until which the measured delay and its variation explain this wait. */
uint64_t flight_due_ms(const struct flight *flight);

#endif
