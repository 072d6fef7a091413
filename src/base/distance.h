/* Derives time limits from a measured round trip. Pure functions.
 *
 * A limit must cover the round trips of its exchange and the repair of lost packets. TCP repeats a
 * lost packet after about one round trip. If the repetition is also lost, it waits for two more
 * round trips and at least 200 ms. Nothing behind the packet is delivered meanwhile. With 2 % loss,
 * a busy connection has such a stall every few minutes, and a longer one about once an hour. */
#ifndef QH_BASE_DISTANCE_H
#define QH_BASE_DISTANCE_H

/* The longest supported round trip. Limits do not grow beyond it, so that one congested connection
 * cannot delay a fail-over without bound. */
#define DISTANCE_MAX_MS 400u
#define DISTANCE_REPAIR_MS 200u
#define DISTANCE_REPAIR_ROUND_TRIPS 3u

/* The time for @round_trips at the longest distance. A constant limit must be at least this. */
#define DISTANCE_FARTHEST_MS(round_trips) \
    (DISTANCE_REPAIR_MS + (DISTANCE_REPAIR_ROUND_TRIPS + (round_trips)) * DISTANCE_MAX_MS)

/* The time to allow for an exchange of @round_trips, or @least_ms if that is longer. With 0
 * @round_trips, this is the longest gap in a steady stream. @round_trip_ms is 0 if it is unknown,
 * and the result is then @least_ms. */
unsigned distance_limit_ms(unsigned least_ms, unsigned round_trips, unsigned round_trip_ms);

#endif
