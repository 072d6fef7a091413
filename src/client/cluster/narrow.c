/* Chooses the segment size of a handle's connections. */
#include "client/cluster/narrow.h"

#include "base/distance.h"
#include "base/number.h"
#include "base/os/tcp.h"
#include "base/segment.h"

/* For so long, new connections to a node get the least size: */
#define AFTER_SILENCE_MS 60000u /* which a client cannot tell from a narrow path */
#define AFTER_GAP_MS 3600000u

/* A call cannot wait for a trial, so only loopback gets full segments. Until a node has answered,
 * an earlier connection may be stuck in its handshake. */
unsigned narrow_segment_size(const struct endpoint *endpoint, uint64_t now_ms)
{
    const struct health *health = &endpoint->health;
    uint64_t doubt_ms = health_heard_ms(health) == 0
                            ? endpoint->dialled_ms
                            : number_max(endpoint->stuck_ms, health->silent_ms);

    if ((endpoint->blocked_ms != 0 && now_ms < endpoint->blocked_ms + AFTER_GAP_MS) ||
        (doubt_ms != 0 && now_ms < doubt_ms + AFTER_SILENCE_MS)) {
        return SEGMENT_LEAST;
    }
    return socket_address_is_loopback(&endpoint->address) ? SEGMENT_FULL : SEGMENT_SAFE;
}

bool narrow_blocks(struct probe *probe, uint64_t now_ms)
{
    int fd = channel_fd(probe_channel_channel(probe->channel));
    double round_trip_ms;

    if (now_ms < probe->begun_ms + NARROW_CHECK_MS ||
        (probe->stage != PROBE_CONNECT && probe->stage != PROBE_WARM &&
         probe->stage != PROBE_PING) ||
        !tcp_has_gap(fd, SEGMENT_LEAST) || !tcp_round_trip(fd, &round_trip_ms)) {
        probe->gap_ms = 0;
        return false;
    }
    if (probe->gap_ms < probe->begun_ms) {
        probe->gap_ms = now_ms;
    }
    return now_ms >=
           probe->gap_ms + distance_limit_ms(DISTANCE_REPAIR_MS, 0, (unsigned)round_trip_ms);
}
