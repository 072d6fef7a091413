/* Times the unacknowledged data of a connection. */
#include "raft-glue/net/flight.h"

#include "base/distance.h"
#include "base/number.h"
#include "base/segment.h"

#define DELAYED_ACK_MS 75u /* Linux usually delays an acknowledgement by up to 40 ms. */
#define STALLED_MS 250u    /* more than TCP's least retransmission time-out */
#define BLOCKED_ROUND_TRIPS 2u
#define DEVIATIONS 4u /* as in RFC 6298, 2.3 */

uint64_t flight_due_ms(const struct flight *flight)
{
    return flight->since_ms + flight->last.round_trip_ms +
           number_max(DELAYED_ACK_MS, (uint64_t)DEVIATIONS * flight->last.deviation_ms);
}

/* A long queue exceeds every distance, and a new connection would wait in it too. */
static uint64_t limit_ms(unsigned least_ms, unsigned round_trips, unsigned round_trip_ms)
{
    return number_max(distance_limit_ms(least_ms, round_trips, round_trip_ms),
                      (uint64_t)(DISTANCE_REPAIR_ROUND_TRIPS + round_trips) * round_trip_ms);
}

void flight_update(struct flight *flight, const struct flight_sample *sample, uint64_t now_ms)
{
    unsigned round_trip_ms = sample->round_trip_ms;
    uint64_t wait_ms;

    if (sample->acked_size != flight->last.acked_size || sample->unacked_size == 0 ||
        flight->last.unacked_size == 0) {
        flight->since_ms = now_ms;
        flight->large = sample->unacked_size > SEGMENT_LEAST;
    }
    if (sample->acked_size != flight->last.acked_size) {
        flight->acked_ms = now_ms;
    }
    flight->last = *sample;
    wait_ms = now_ms - flight->since_ms;
    if (wait_ms < round_trip_ms + DELAYED_ACK_MS) {
        flight->state = FLIGHT_MOVING;
    } else if (wait_ms < limit_ms(STALLED_MS, 0, round_trip_ms)) {
        flight->state = FLIGHT_OVERDUE;
    } else if (!flight->large ||
               wait_ms < limit_ms(FLIGHT_BLOCKED_MS, BLOCKED_ROUND_TRIPS, round_trip_ms)) {
        flight->state = FLIGHT_STALLED;
    } else {
        flight->state = FLIGHT_BLOCKED;
    }
}
