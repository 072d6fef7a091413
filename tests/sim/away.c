/* Compares the follower that was away with one that was not. The bytes that the second one has got
 * meanwhile are what the first one lacks. */
#include "tests/sim/away.h"

#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"

#define STEP_MS 100u
#define LEAVES_MS 5000u
#define CATCH_UP_MS_MAX 35000u
#define BEHIND_MAX 16u /* entries that a follower lacks although it has caught up */

static struct node *leader, *absent, *present;
static uint64_t absent_size, present_size; /* sent to each before the measurement */
static uint64_t returned_ms;

static void judge(void)
{
    uint64_t sent = net_sent_size(leader->id, absent->id) - absent_size;
    uint64_t lacked = net_sent_size(leader->id, present->id) - present_size;

    world_trace("n%llu: has caught up: sent %llu, lacked %llu", absent->id,
                (unsigned long long)sent, (unsigned long long)lacked);
    if (sent * 100 > lacked * world.scenario->sent_percent_max) {
        world_violation("COST: n%llu lacked %llu bytes and was sent %llu", absent->id,
                        (unsigned long long)lacked, (unsigned long long)sent);
    }
}

static void watch(struct node *nobody, void *data)
{
    const struct raft *raft = &absent->process->raft;
    uint64_t heard_ms = absent->process->heard_ms[leader->id];

    (void)nobody;
    (void)data;
    if (raft->last_applied + BEHIND_MAX >= leader->process->raft.commit_index) {
        judge();
        absent = NULL;
        return;
    }
    if (world.now_ms - (heard_ms > returned_ms ? heard_ms : returned_ms) >
        2ull * raft->election_timeout) {
        world_violation("HEARTBEAT: n%llu does not hear its leader while it catches up",
                        absent->id);
    }
    if (world.now_ms - returned_ms > CATCH_UP_MS_MAX) {
        world_stuck("SLOW: n%llu has applied %llu of %llu entries after %u ms", absent->id,
                    raft->last_applied, leader->process->raft.commit_index, CATCH_UP_MS_MAX);
    }
    if (world.scenario->reset_ms != 0 &&
        (world.now_ms - returned_ms + STEP_MS) % world.scenario->reset_ms == 0) {
        net_reset(leader->id, absent->id);
        net_reset(absent->id, leader->id);
    }
    world_after(STEP_MS, NULL, watch, NULL);
}

static void block(bool blocked)
{
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        if (id != absent->id) {
            net_block(id, absent->id, blocked);
            net_block(absent->id, id, blocked);
        }
    }
}

/* A run that is shortened heals the network earlier, and is not judged. */
static void come_back(struct node *nobody, void *data)
{
    (void)nobody;
    (void)data;
    if (world.healed) {
        return;
    }
    block(false);
    world.awaited = false;
    returned_ms = world.now_ms;
    world_after(STEP_MS, NULL, watch, NULL);
}

static void leave(struct node *nobody, void *data)
{
    unsigned nodes = world.scenario->nodes;

    (void)nobody;
    (void)data;
    if (world.healed) {
        return;
    }
    for (raft_id id = 1; id <= nodes; id++) {
        leader = node_leader_ready(node_of_id(id)) ? node_of_id(id) : leader;
    }
    if (leader == NULL) {
        world_after(STEP_MS, NULL, leave, NULL);
        return;
    }
    absent = node_of_id(leader->id % nodes + 1);
    present = node_of_id(absent->id % nodes + 1);
    absent_size = net_sent_size(leader->id, absent->id);
    present_size = net_sent_size(leader->id, present->id);
    world_trace("n%llu: is away", absent->id);
    block(true);
    world_after(1000ull * world.scenario->away_s, NULL, come_back, NULL);
}

bool away_is_behind(const struct node *node)
{
    return node == absent && !world.healed;
}

void away_setup(void)
{
    if (world.scenario->away_s != 0) {
        world.awaited = true;
        world_after(LEAVES_MS, NULL, leave, NULL);
    }
}
