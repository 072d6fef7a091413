/* Gives the driver the facts of a simulated process. */
#include "tests/sim/leadership.h"

#include "tests/sim/check.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/reports.h"
#include "tests/sim/stall.h"
#include "tests/sim/world.h"

/* These values match replica_timing(). The grace period depends on the distance. */
#define GRACE_MS(scenario) ((scenario)->net_max_ms <= 3 ? 10u : 60u)
#define SILENT_HEARTBEATS 5u
#define UNACKED_MS 200u /* and three round trips, until an acknowledgement is overdue */
#define SETTLE_MS 5000u /* after the faults, until all nodes are back */
#define MOVES_MAX 2u

static unsigned settled_moves;

/* ---- the checks ---- */

/* An officer may name any voter, and a leader that gets no proposals cannot judge their senders. */
static void check_heir(const struct node *node, const struct lead_action *action)
{
    const struct lead_view *view = &node->process->lead.view;
    enum lead_class own = lead_class(&lead_find(view, node->id)->member);
    enum lead_class heir = lead_class(&lead_find(view, action->node)->member);

    if (action->reason == LEAD_REASON_ASKED || action->reason == LEAD_REASON_NO_PROPOSALS) {
        return;
    }
    if (heir > own) {
        world_violation("HEIR: n%llu of class %d hands over to n%llu of class %d", node->id, own,
                        (unsigned long long)action->node, heir);
    }
    if (world.healed && world.now_ms >= world.heal_ms + SETTLE_MS &&
        world.rules == GUARD_RULES_ALL && ++settled_moves > MOVES_MAX) {
        world_violation("HEIR: the leader has moved %u times without a fault", settled_moves);
    }
}

/* ---- the driver ---- */

static void on_acted(void *data, const struct lead_action *action)
{
    static const char *const verbs[] = {
        [LEAD_WAIT] = "has stepped down",     [LEAD_FORGET] = "gives up its leader",
        [LEAD_CAMPAIGN] = "asks for votes",   [LEAD_HAND_OVER] = "hands over",
        [LEAD_STEP_DOWN] = "steps down",      [LEAD_WITHDRAW] = "withdraws",
        [LEAD_RETURN] = "returns to the log",
    };
    const struct node *node = data;
    bool moves = action->reason != LEAD_REASON_NONE;

    world_trace("n%llu: %s: node %llu, reason %s, term %llu", node->id, verbs[action->verb],
                (unsigned long long)action->node, moves ? lead_reason_name(action->reason) : "-",
                node->process->raft.current_term);
    world.result->campaigns += action->verb == LEAD_CAMPAIGN;
    world.result->withdrawals += action->verb == LEAD_WITHDRAW;
    world.result->suspicions += action->reason == LEAD_REASON_SILENT;
    if (action->verb == LEAD_HAND_OVER && moves) {
        world.result->handovers++;
        check_hand_over();
        check_heir(node, action);
    }
}

static struct lead_link describe_link(void *data, raft_id id)
{
    const struct node *node = data;
    unsigned round_trip_ms = 2 * (world.scenario->net_max_ms + net_far_ms(node->id, id));
    uint64_t cut_ms = net_cut_since_ms(node->id, id);
    bool overdue = cut_ms != 0 && world.now_ms >= cut_ms + UNACKED_MS + 3ull * round_trip_ms;

    return (struct lead_link){.heard_ms = node->process->heard_ms[id],
                              .unacked_since_ms = overdue ? cut_ms : 0,
                              .round_trip_ms = round_trip_ms};
}

static void read_records(struct lead_roster *roster)
{
    roster->record_count = world.scenario->nodes;
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        roster->records[id - 1] = (struct lead_record){
            .id = id,
            .region = world.scenario->prefers && node_region(id) != 0,
            .drained = node_of_id(id)->drained,
            .votes = !node_of_id(id)->demoted,
        };
    }
}

/* The measure reads the state of the flow control. */
static void measure_progress(struct node *node)
{
    struct node_process *process = node->process;
    const struct progress_sample sample = {
        .now_ms = world.now_ms,
        .round_trip_ms = process->lead.view.round_trip_ms,
        .proposing = propose_pending(process->propose) > 0 && process->disk_watch.stall_ms == 0 &&
                     process->guard.trusted_commit <= guard_log_last(&process->raft),
        .answered = propose_counters(process->propose)->answered};

    if (!world.progress_unwatched && (world.rules & GUARD_R23_FLOW_CONTROL) != 0) {
        progress_tick(&process->progress, &sample);
    }
}

static void tick(struct node *node, void *data)
{
    struct node_process *process = node->process;

    (void)data;
    world_after(FAILURE_DETECTOR_LOOK_MS, node, tick, NULL);
    stall_watch(node);
    measure_progress(node);
    read_records(&process->lead.roster);
    reports_tick(node);
    node_step_lead(node);
    if (process->guard.withdrawn) {
        propose_expire(process->propose);
    }
}

void leadership_attach(struct node *node)
{
    const struct scenario *scenario = world.scenario;
    struct node_process *process = node->process;
    const struct lead_timing timing = {.election_ms = scenario->election_ms,
                                       .heartbeat_ms = scenario->heartbeat_ms,
                                       .silence_ms = SILENT_HEARTBEATS * scenario->heartbeat_ms,
                                       .grace_ms = GRACE_MS(scenario),
                                       .constant = !scenario->follows_distance};
    const struct lead_driver_ops ops = {
        .data = node, .peer = reports_peer, .link = describe_link, .acted = on_acted};

    progress_init(&process->progress, &process->guard);
    disk_watch_init(&process->disk_watch, &process->guard);
    lead_driver_init(&process->lead, &process->guard, &timing, &process->progress,
                     &process->disk_watch, ops);
    world_after(world_between(1, FAILURE_DETECTOR_LOOK_MS), node, tick, NULL);
}
