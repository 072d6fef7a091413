/* What the tables of scenarios share. Only they include it. */
#ifndef QH_SIM_SCENARIO_PRIVATE_H
#define QH_SIM_SCENARIO_PRIVATE_H

#include "tests/sim/scenario.h"

#define SERVERS(count) .nodes = (count)
#define STANDBYS(count) .standbys = (count)
#define WITNESS(id) .witness = (id)
#define TIMES(election, heartbeat) .election_ms = (election), .heartbeat_ms = (heartbeat)
#define LASTS(faults) .seconds = (faults), .heal_seconds = 40
#define NETWORK(min, max, loss) .net_min_ms = (min), .net_max_ms = (max), .drop = (loss)
#define DISK(max, slow_rate, slow_most) \
    .disk_min_ms = 1, .disk_max_ms = (max), .slow = (slow_rate), .slow_ms = (slow_most)
#define WORK(rate, pending) .rate_ms = (rate), .pending_max = (pending)

extern const struct scenario scenario_standbys[];
extern const unsigned scenario_standbys_count;

extern const struct scenario scenario_restored[];
extern const unsigned scenario_restored_count;

extern const struct scenario scenario_lead[];
extern const unsigned scenario_lead_count;

#endif
