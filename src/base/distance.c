/* Derives time limits from a measured round trip. */
#include "base/distance.h"

unsigned distance_limit_ms(unsigned least_ms, unsigned round_trips, unsigned round_trip_ms)
{
    unsigned counted_ms = round_trip_ms < DISTANCE_MAX_MS ? round_trip_ms : DISTANCE_MAX_MS;
    unsigned needed_ms =
        DISTANCE_REPAIR_MS + (DISTANCE_REPAIR_ROUND_TRIPS + round_trips) * counted_ms;

    return round_trip_ms != 0 && needed_ms > least_ms ? needed_ms : least_ms;
}
