/* Times the unacknowledged data of a connection. */
#include "raft-glue/net/flight.h"

#include "base/distance.h"
#include "base/segment.h"

#define DELAYED_ACK_MS 75u /* Linux usually delays an acknowledgement by up to 40 ms. */
#define STALLED_MS 250u    /* more than TCP's least retransmission time-out */
#define BLOCKED_ROUND_TRIPS 2u

void flight_update(struct flight *flight, const struct flight_sample *sample, uint64_t now_ms)
{
    unsigned round_trip_ms = sample->round_trip_ms;
    uint64_t wait_ms;

    if (sample->acked_size != flight->last.acked_size || sample->unacked_size == 0 ||
        flight->last.unacked_size == 0) {
        flight->since_ms = now_ms;
        flight->large = sample->unacked_size > SEGMENT_LEAST;
    }
    flight->last = *sample;
    wait_ms = now_ms - flight->since_ms;
    if (wait_ms < round_trip_ms + DELAYED_ACK_MS) {
        flight->state = FLIGHT_MOVING;
    } else if (wait_ms < distance_limit_ms(STALLED_MS, 0, round_trip_ms)) {
        flight->state = FLIGHT_OVERDUE;
    } else if (!flight->large ||
               wait_ms < distance_limit_ms(FLIGHT_BLOCKED_MS, BLOCKED_ROUND_TRIPS, round_trip_ms)) {
        flight->state = FLIGHT_STALLED;
    } else {
        flight->state = FLIGHT_BLOCKED;
    }
}
