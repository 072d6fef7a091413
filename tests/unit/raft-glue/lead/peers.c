/* Answers the driver's questions from a table. */
#include "tests/unit/raft-glue/lead/peers.h"

#include <string.h>

struct peers peers;

static struct lead_peer describe_peer(void *data, raft_id id)
{
    const struct peers_server *server = &peers.servers[id];

    (void)data;
    return (struct lead_peer){.connected = !server->absent,
                              .heard = !server->absent,
                              .witness = server->witness,
                              .says = &server->says};
}

static struct lead_link describe_link(void *data, raft_id id)
{
    (void)data;
    return peers.servers[id].link;
}

static void on_acted(void *data, const struct lead_action *action)
{
    (void)data;
    if (action->reason != LEAD_REASON_NONE) {
        peers.reason = action->reason;
    }
}

void peers_begin(struct guard *guard)
{
    const struct raft *raft = guard->raft;
    const struct lead_timing timing = {.election_ms = raft->election_timeout,
                                       .heartbeat_ms = raft->heartbeat_timeout,
                                       .silence_ms =
                                           PEERS_SILENT_HEARTBEATS * raft->heartbeat_timeout,
                                       .grace_ms = PEERS_GRACE_MS};

    memset(&peers, 0, sizeof peers);
    peers.reason = LEAD_REASON_NONE;
    progress_init(&peers.progress, guard);
    disk_watch_init(&peers.watch, guard);
    lead_driver_init(
        &peers.driver, guard, &timing, &peers.progress, &peers.watch,
        (struct lead_driver_ops){.peer = describe_peer, .link = describe_link, .acted = on_acted});
}

void peers_step(uint64_t now_ms)
{
    for (unsigned id = 1; id <= PEERS_MAX; id++) {
        if (!peers.servers[id].silent) {
            peers.servers[id].link.heard_ms = now_ms;
        }
    }
    peers.servers[peers.driver.guard->raft->id].says.condition.disk_wait_ms = peers.watch.stall_ms;
    lead_driver_step(&peers.driver, now_ms);
}
