/* Describes a process to its peers, and its peers to the process. */
#include "tests/sim/reports.h"

#include "raft-glue/guard/members.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"

/* These values match replica_reports.c. */
#define INTERVAL_MS 1000u
#define SILENCE_MS 2500u
#define VALID_MS 10000u

static bool is_connected(const struct node *node, raft_id id)
{
    return net_is_connected(id, node->id) && net_is_connected(node->id, id);
}

/* A peer that has sent no report yet counts by its other messages. */
static bool is_heard(const struct node *node, raft_id id)
{
    const struct node_process *process = node->process;
    uint64_t heard_ms =
        process->reported_ms[id] != 0 ? process->reported_ms[id] : process->heard_ms[id];

    return node_of_id(id)->state == NODE_UP && heard_ms != 0 &&
           world.now_ms < heard_ms + SILENCE_MS;
}

struct lead_peer reports_peer(void *data, raft_id id)
{
    const struct node *node = data;
    const struct node_process *process = node->process;
    bool self = id == node->id;
    bool valid =
        process->reported_ms[id] != 0 && world.now_ms < process->reported_ms[id] + VALID_MS;

    return (struct lead_peer){
        .connected = self || is_connected(node, id),
        .heard = self || is_heard(node, id),
        .witness = id == world.scenario->witness && !world.scenario->locked,
        .says = self || valid ? &process->reports[id] : NULL,
    };
}

/* Returns a number that differs if the report does. */
static uint64_t describe_peers(const struct node *node, struct replica_condition *condition)
{
    const struct node_process *process = node->process;
    uint64_t summary = 0;

    condition->unheard.count = 0;
    condition->faults.count = 0;
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        bool linked = id != node->id && guard_needs_link(&process->guard, id);
        bool unheard = linked && !is_heard(node, id);
        uint32_t faults = linked ? lead_roster_faults(&process->lead.roster, id) : 0;

        if (unheard) {
            condition->unheard.ids[condition->unheard.count++] = id;
        }
        if (faults != 0) {
            condition->faults.ids[condition->faults.count] = id;
            condition->faults.sets[condition->faults.count++] = faults;
        }
        summary = summary << 3 | faults << 1 | unheard;
    }
    return summary;
}

static uint64_t describe(const struct node *node, struct report *report)
{
    const struct node_process *process = node->process;
    struct replica_condition *condition = &report->condition;
    const struct disk_watch *watch = &process->disk_watch;
    uint64_t summary = describe_peers(node, condition);

    report->condition_known = true;
    report->locked = process->guard.key == NULL && world.scenario->locked;
    report->space_few = node->disk.space != DISK_SPACE_ENOUGH;
    condition->disk_wait_ms = watch->failed ? PEER_FAULT_LATE_MS : watch->stall_ms;
    condition->disk.space = node->disk.space;
    condition->disk.fault = watch->failed ? DISK_FAULT_FULL : DISK_FAULT_NONE;
    condition->disk.doubt = process->guard.doubts.own;
    condition->catching_up = process->lag.behind;
    condition->held_back = lead_driver_is_held_back(&process->lead, world.now_ms);
    summary = (summary << 2 | condition->disk.space) << 2 | condition->disk.doubt;
    summary = (summary << 1 | report->locked) << 1 | (condition->disk_wait_ms != 0);
    return (summary << 1 | condition->catching_up) << 1 | condition->held_back;
}

static void measure_lag(struct node_process *process)
{
    const struct guard *guard = &process->guard;
    const struct raft_server *self = members_find(&process->raft, process->raft.id);
    const struct lag_sample sample = {
        .now_ms = world.now_ms,
        .joined = self != NULL && self->role != RAFT_SPARE,
        .leading = guard->role.state == RAFT_LEADER,
        .following = guard->role.state == RAFT_FOLLOWER && guard->role.leader != 0,
        .leader_commit = guard->trusted_commit,
        .last_index = guard_log_last(&process->raft),
        .applied_index = process->raft.last_applied,
        .snapshot_index = guard->incoming.index,
    };

    lag_look(&process->lag, &sample);
}

void reports_tick(struct node *node)
{
    struct node_process *process = node->process;
    struct report *report = &process->reports[node->id];
    uint64_t summary;
    uint8_t body[REPORT_SIZE_MAX];
    struct bytes_writer writer;

    measure_lag(process);
    summary = describe(node, report);
    if (summary == process->report_summary && world.now_ms < process->report_due_ms) {
        return;
    }
    process->report_summary = summary;
    process->report_due_ms = world.now_ms + INTERVAL_MS;
    bytes_writer_init(&writer, body, sizeof body);
    report_encode(report, &writer);
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        if (id != node->id) {
            net_send_report(node, id, (struct bytes){body, writer.size});
        }
    }
}
