/* Computes the delays of hedged requests. */
#include "client/policy/hedge.h"

#define GAIN_SERVICE 0.125
#define GAIN_DEVIATION 0.25
#define CONNECT_MS 20.0     /* both sides check certificates */
#define RETRANSMIT_MS 200.0 /* Linux waits at least this much longer than a round trip */
#define PING_MS 250.0       /* the node's part of the answer to a ping, at most */
#define WINDOW_MIN_MS 1.5   /* near nodes are limited by bandwidth, and not by the round trip */
#define WINDOW_MAX_MS 128.0 /* the same for a line of 512 kbit/s */

/* The bounds of the node's part. */
struct bounds {
    double first; /* before any measurement */
    double least, most;
    double work;          /* what a sound node may need, if that is not negligible */
    unsigned limit_parts; /* a delay is at most the call's limit divided by this */
    bool once;            /* the cluster executes it once, however many nodes are asked */
};

static const struct bounds kind_bounds[HEDGE_KINDS] = {
    [HEDGE_READ] = {100.0, 20.0, 250.0, 0.0, 4, false},
    [HEDGE_USE] = {100.0, 20.0, 250.0, 0.0, 4, false},
    [HEDGE_USE_RSA] = {150.0, 20.0, 250.0, 0.0, 4, false},
    [HEDGE_USE_SLH_DSA] = {3000.0, 500.0, 5000.0, 1000.0, 2, false},
    [HEDGE_USE_STREAM] = {1000.0, 500.0, 2500.0, 0.0, 2, false},
    [HEDGE_USE_MANY] = {250.0, 20.0, 1000.0, 50.0, 4, false},
    [HEDGE_CHANGE] = {500.0, 400.0, 2000.0, 0.0, 2, true},
    [HEDGE_LOGIN] = {1500.0, 400.0, 5000.0, 0.0, 2, true},
    [HEDGE_GENERATE] = {3000.0, 1000.0, 20000.0, 0.0, 2, true},
};

void hedge_learn(struct hedge *hedge, enum hedge_kind kind, double latency_ms, double round_trip_ms)
{
    struct hedge_learnt *learnt = &hedge->kinds[kind];
    double service_ms = latency_ms > round_trip_ms ? latency_ms - round_trip_ms : 0.0;
    double error = service_ms - learnt->service_ms;

    if (!learnt->measured) {
        learnt->measured = true;
        learnt->service_ms = service_ms;
        learnt->deviation_ms = service_ms / 2.0;
        return;
    }
    learnt->deviation_ms +=
        GAIN_DEVIATION * ((error < 0.0 ? -error : error) - learnt->deviation_ms);
    learnt->service_ms += GAIN_SERVICE * error;
}

static double lesser(double left, double right)
{
    return left < right ? left : right;
}

static double greater(double left, double right)
{
    return left > right ? left : right;
}

/* The network's part. A silent connection is pinged after half of the delay. On a far path, the
 * other half has room for two round trips: the ping reveals a loss, and TCP repairs it. */
static double network_ms(const struct hedge_route *route)
{
    double time_ms = 3.0 * route->round_trip_ms + 4.0 * route->jitter_ms;

    if (route->round_trip_ms >= HEDGE_FAR_MS) {
        time_ms += route->round_trip_ms + RETRANSMIT_MS;
    }
    return route->connecting ? time_ms + CONNECT_MS : time_ms;
}

double hedge_node_ms(const struct hedge *hedge, enum hedge_kind kind)
{
    const struct hedge_learnt *learnt = &hedge->kinds[kind];

    if (!learnt->measured) {
        return kind_bounds[kind].first;
    }
    return 3.0 * learnt->service_ms + 4.0 * learnt->deviation_ms + 10.0;
}

unsigned hedge_sound_ms(enum hedge_kind kind, const struct hedge_route *route)
{
    size_t round_trips = 1 + route->size / HEDGE_WINDOW_SIZE;

    return (unsigned)(kind_bounds[kind].work + (double)round_trips * route->round_trip_ms);
}

struct hedge_delays hedge_delays(const struct hedge *hedge, enum hedge_kind kind,
                                 const struct hedge_route *route)
{
    const struct hedge_learnt *learnt = &hedge->kinds[kind];
    const struct bounds *bounds = &kind_bounds[kind];
    size_t windows = route->size / HEDGE_WINDOW_SIZE;
    double transfer = (double)windows * greater(route->round_trip_ms, WINDOW_MIN_MS);
    double network = network_ms(route);
    double node = hedge_node_ms(hedge, kind);
    double silent = greater(lesser(node, bounds->most) + network, bounds->least);
    double slow =
        bounds->once ? silent : greater(lesser(node, 4.0 * bounds->most), bounds->most) + network;
    double healthy =
        1.25 * route->round_trip_ms + lesser(1.25 * learnt->service_ms + 10.0, bounds->most);
    double cap =
        greater((double)route->limit_ms / bounds->limit_parts, greater(healthy, bounds->least));

    silent = lesser(silent, cap);
    return (struct hedge_delays){
        .silent_ms = (unsigned)(silent + transfer),
        .stale_ms = (unsigned)(lesser(silent, PING_MS + network) + transfer),
        .slow_ms = (unsigned)(lesser(slow, cap) + transfer),
        .lost_ms = (unsigned)(4.0 * bounds->most + 2.0 * network +
                              greater(transfer, (double)windows * WINDOW_MAX_MS)),
        .transfer_ms = (unsigned)transfer,
        .pings = silent + transfer >= 2.5 * route->round_trip_ms,
    };
}
