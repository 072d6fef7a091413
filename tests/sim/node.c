/* Keeps the table of servers and times the steps of their drivers. */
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

/* Leadership. */

static void step_if_due(struct node *node, void *data)
{
    (void)data;
    if (node->process->step_ms != 0 && world.now_ms >= node->process->step_ms) {
        node_step_lead(node);
    }
}

/* The next tick comes soon enough for anything later. */
static void plan_step(struct node *node)
{
    struct node_process *process = node->process;
    uint64_t due_ms = process->lead.due_ms;

    process->step_ms = 0;
    if (due_ms != 0 && due_ms < world.now_ms + FAILURE_DETECTOR_LOOK_MS) {
        process->step_ms = due_ms > world.now_ms ? due_ms : world.now_ms + 1;
        world_after(process->step_ms - world.now_ms, node, step_if_due, NULL);
    }
}

void node_step_lead(struct node *node)
{
    lead_driver_step(&node->process->lead, world.now_ms);
    plan_step(node);
}

void node_peer_gone(struct node *node, raft_id peer)
{
    world_trace("n%llu: the process of n%llu is gone", node->id, peer);
    lead_driver_peer_gone(&node->process->lead, peer, world.now_ms);
    plan_step(node);
}

void node_peer_up(struct node *node, raft_id peer)
{
    propose_peer_up(node->process->propose, peer, world.now_ms);
    lead_driver_peer_back(&node->process->lead, world.now_ms);
    plan_step(node);
}

unsigned node_region(raft_id id)
{
    return world.scenario->region_size != 0 ? (unsigned)(id - 1) / world.scenario->region_size : 0;
}

bool node_began_as_standby(raft_id id)
{
    return id + world.scenario->standbys > world.scenario->nodes;
}
