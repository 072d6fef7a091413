/* Drains, stops and fills leaders, one at a time. */
#include "tests/sim/drains.h"

#include "tests/sim/check.h"
#include "tests/sim/node.h"
#include "tests/sim/process.h"
#include "tests/sim/world.h"

#define FIRST_MS 6000u /* after the first election */
#define APART_MS_MIN 5000u
#define APART_MS_MAX 8000u
#define AWAY_MS 1000u /* The reason lasts for so long after the leader has gone. */

enum cause { CAUSE_DRAIN, CAUSE_STOP, CAUSE_SPACE, CAUSE_COUNT };

static uint64_t began_ms;

static void begin(struct node *nobody, void *data);

static void end(struct node *nobody, void *data)
{
    struct node *node = data;

    (void)nobody;
    node->drained = false;
    node->disk.space = DISK_SPACE_ENOUGH;
    world_after(world_between(APART_MS_MIN, APART_MS_MAX), NULL, begin, NULL);
}

static void check_region(const struct node *former, const struct node *heir)
{
    if (world.scenario->prefers && node_region(former->id) == 0 && node_region(heir->id) != 0) {
        world_violation("DRAIN: n%llu passes over its neighbour for n%llu", former->id, heir->id);
    }
}

/* A stopping process ends as soon as it hands over no more, like a replica. */
static void watch(struct node *nobody, void *data)
{
    struct node *node = data;
    const struct node *leader = check_find_leader();

    (void)nobody;
    if (node->state == NODE_UP && node->process->lead.view.stopping &&
        (!node_leads(node) || node->process->raft.transfer == NULL)) {
        process_crash(node, "it stops", AWAY_MS);
    }
    if (leader != NULL && leader != node && leader->id != world.scenario->witness) {
        check_region(node, leader);
        world_after(AWAY_MS, NULL, end, node);
    } else if (world.now_ms > began_ms + world.scenario->leave_max_ms) {
        world_violation("DRAIN: n%llu has no heir after %u ms", node->id,
                        world.scenario->leave_max_ms);
    } else {
        world_after(1, NULL, watch, node);
    }
}

static void begin(struct node *nobody, void *data)
{
    struct node *leader = check_find_leader();
    uint64_t cause = world_between(0, CAUSE_COUNT - 1);

    (void)nobody;
    (void)data;
    if (world.now_ms + APART_MS_MIN >= world.heal_ms) {
        return;
    }
    if (leader == NULL || leader->process->raft.transfer != NULL) {
        world_after(AWAY_MS, NULL, begin, NULL);
        return;
    }
    world_trace("n%llu: should leave, for cause %u", leader->id, (unsigned)cause);
    leader->drained = cause == CAUSE_DRAIN;
    leader->process->lead.roster.stopping = cause == CAUSE_STOP;
    leader->disk.space = cause == CAUSE_SPACE ? DISK_SPACE_SHORT : DISK_SPACE_ENOUGH;
    began_ms = world.now_ms;
    watch(NULL, leader);
}

void drains_setup(void)
{
    if (world.scenario->leave_max_ms != 0 && world.rules == GUARD_RULES_ALL) {
        world_after(FIRST_MS, NULL, begin, NULL);
    }
}
