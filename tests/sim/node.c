/* Keeps the table of servers and drives their fail-over. */
#include "tests/sim/node.h"

#include <stdio.h>

#include "base/assert.h"
#include "tests/sim/world.h"

static struct node nodes[SCENARIO_NODES_MAX + 1];

struct node *node_of_id(raft_id id)
{
    return id == 0 || id > world.scenario->nodes ? NULL : &nodes[id];
}

const char *node_name(raft_id id)
{
    static char names[SCENARIO_NODES_MAX + 1][8];

    QH_ASSERT(id <= SCENARIO_NODES_MAX);
    if (names[id][0] == '\0') {
        (void)snprintf(names[id], sizeof names[id], "n%u", (unsigned)id);
    }
    return names[id];
}

void node_enter(struct node *node)
{
    bool running = node != NULL && node->process != NULL;

    world.current = node;
    arena_enter(running ? &node->process->arena : NULL);
}

bool node_is_frozen(const struct node *node)
{
    return node->state == NODE_UP && world.now_ms < node->thaw_ms;
}

bool node_leads(const struct node *node)
{
    return node->state == NODE_UP && node->process->started &&
           node->process->raft.state == RAFT_LEADER;
}

/* Without R2 there is no barrier to wait for, so the stock library serves at once. */
bool node_leader_ready(const struct node *node)
{
    if (!node_leads(node)) {
        return false;
    }
    return (world.rules & GUARD_R2_OWN_TERM_FIRST) == 0 ||
           guard_leader_ready(&node->process->guard);
}

void node_maybe_die(struct node *node)
{
    /* The rate is per second and node, and a node makes about 50 calls a second. */
    if (!world.healed && world.current == node && node->process->started &&
        world_chance(world.scenario->midcall / 50)) {
        world_kill_current("in the middle of a call", false);
    }
}

/* Fail-over. */

static void tick_failover(struct node *node, void *data)
{
    struct failover *failover = &node->process->failover;
    uint64_t suspicions = failover->suspicions;
    uint64_t campaigns = failover->campaigns;

    (void)data;
    node->process->failover_at = 0;
    failover_tick(failover, world.now_ms);
    if (failover->suspicions != suspicions) {
        world_trace("n%llu: its leader n%llu is silent", node->id, failover->gone);
    }
    if (failover->campaigns != campaigns) {
        world_trace("n%llu: asks for votes, term %llu, last %llu", node->id,
                    node->process->raft.current_term, node->process->raft.last_stored);
    }
    node_plan_failover(node);
}

/* Tick when the fail-over has work due, and at least as often as the replica does. */
void node_plan_failover(struct node *node)
{
    struct node_process *process = node->process;
    uint64_t due = failover_due(&process->failover);

    if (due == 0 || due > world.now_ms + FAILURE_DETECTOR_LOOK_MS) {
        due = world.now_ms + FAILURE_DETECTOR_LOOK_MS;
    } else if (due <= world.now_ms) {
        due = world.now_ms + 1;
    }
    if (process->failover_at == 0 || due < process->failover_at) {
        process->failover_at = due;
        world_after(due - world.now_ms, node, tick_failover, NULL);
    }
}

void node_peer_gone(struct node *node, raft_id peer)
{
    world_trace("n%llu: the process of n%llu is gone", node->id, peer);
    failover_peer_gone(&node->process->failover, peer, world.now_ms);
    node_plan_failover(node);
}

void node_peer_up(struct node *node, raft_id peer)
{
    propose_peer_up(node->process->propose, peer, world.now_ms);
}

bool node_began_as_standby(raft_id id)
{
    return id + world.scenario->standbys > world.scenario->nodes;
}
