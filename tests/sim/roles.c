/* Changes roles, and injects the faults that concern standbys. */
#include "tests/sim/roles.h"

#include "raft-glue/guard/doubt.h"
#include "raft-glue/guard/members.h"
#include "tests/sim/check.h"
#include "tests/sim/majority.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/process.h"
#include "tests/sim/world.h"

#define FAIL_MS 5000u         /* when standbys fail, or a promotion is lost */
#define SUCCESSOR_MS 400u     /* how long the next leader lives */
#define LAST_DEMOTION_MS 300u /* before the faults end */

/* Changes. */

static void change_done(struct raft_change *change, int status)
{
    (void)change;
    world.result->changes += status == 0;
}

static void check_promotion(const struct node *leader, raft_id target)
{
    const struct raft *raft = &leader->process->raft;
    uint64_t silent_ms = world.now_ms - leader->process->heard_ms[target];

    if (members_is_standby(raft, target) && leader->thaw_ms < raft->election_timer_start &&
        silent_ms > 2ull * raft->election_timeout) {
        world_violation("ROLES: n%llu promotes n%llu, which is silent for %llu ms", leader->id,
                        target, (unsigned long long)silent_ms);
    }
}

static int submit(struct node *leader, raft_id target, int role)
{
    struct raft *raft = &leader->process->raft;
    struct raft_change *request = raft_calloc(1, sizeof *request); /* libraft keeps it */

    if (members_find(raft, target) == NULL) {
        return raft_add(raft, request, target, node_name(target), change_done);
    }
    if (role < 0) {
        return raft_remove(raft, request, target, change_done);
    }
    if (role == RAFT_VOTER) {
        check_promotion(leader, target);
    }
    return raft_assign(raft, request, target, role, change_done);
}

void roles_change(struct node *leader, raft_id target, int role)
{
    struct node_process *process = leader->process;
    enum qh_err err = members_may_change(&process->raft, target, role != RAFT_VOTER);

    node_enter(leader);
    if (err == QH_EREFUSED) {
        raft_id heir = lead_decide_heir(&process->lead.view, &process->lead.memory, world.now_ms);

        /* With repairs, the leader hands over by itself because of its record. */
        if (heir != 0 && !leader->demoted) {
            lead_driver_wish(&process->lead, heir, world.now_ms);
            world.result->transfers++;
        }
    } else if (err == QH_OK && guard_may_append(&process->guard) &&
               guard_doubt_allows_change(&process->guard, target, role != RAFT_VOTER) &&
               submit(leader, target, role) == 0) {
        world_trace("n%llu: gives n%llu the role %d", leader->id, target, role);
    }
}

void roles_change_any(struct node *leader)
{
    const struct raft *raft = &leader->process->raft;
    raft_id target = world_between(1, world.scenario->nodes);
    const struct raft_server *server = members_find(raft, target);
    unsigned voters_min = world.scenario->voters_min == 0 ? 2 : world.scenario->voters_min;

    if (server == NULL || server->role == RAFT_SPARE) {
        roles_change(leader, target, world_chance(0.8) ? RAFT_STANDBY : RAFT_VOTER);
    } else if (server->role == RAFT_STANDBY) {
        roles_change(leader, target, world_chance(0.8) ? RAFT_VOTER : -1);
    } else if (majority_count_voters(raft) > voters_min) {
        roles_change(leader, target, world_chance(0.9) ? RAFT_STANDBY : -1);
    }
}

/* Faults. */

/* The leader reaches only the voter that it demotes, and then dies for ever. */
static void demote_last(struct node *nobody, void *data)
{
    struct node *leader = check_find_leader();
    raft_id target;

    (void)nobody;
    (void)data;
    if (leader == NULL) {
        return;
    }
    target = leader->id % (world.scenario->nodes - world.scenario->standbys) + 1;
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        net_block(leader->id, id, id != target);
    }
    roles_change(leader, target, RAFT_STANDBY);
}

/* The three steps of a lost promotion. Each looks for its moment in every millisecond. */
static raft_id promoter;

static bool has_promotion(raft_id id)
{
    return id == promoter || id == promoter % (world.scenario->nodes - 1) + 1;
}

static void kill_successor(struct node *nobody, void *data)
{
    struct node *successor = data;
    raft_id other = 1;

    (void)nobody;
    while (has_promotion(other) || other == successor->id) {
        other++;
    }
    process_kill(successor);
    process_kill(node_of_id(other));
    net_heal();
}

/* The next leader reaches only the standby. */
static void cut_successor(struct node *nobody, void *data)
{
    raft_id standby = world.scenario->nodes;

    (void)nobody;
    for (raft_id id = 1; id < standby && !world.healed; id++) {
        if (!has_promotion(id) && node_leads(node_of_id(id))) {
            for (raft_id to = 1; to < standby; to++) {
                net_block(id, to, true);
            }
            world_after(SUCCESSOR_MS, NULL, kill_successor, node_of_id(id));
            return;
        }
    }
    if (!world.healed) {
        world_after(1, NULL, cut_successor, data);
    }
}

/* The promotion reaches only one other voter. */
static void lose_promotion(struct node *nobody, void *data)
{
    struct node *leader = check_find_leader();
    raft_id standby = world.scenario->nodes;

    (void)nobody;
    if (leader == NULL || world.healed) {
        return;
    }
    if (members_is_standby(&leader->process->raft, standby)) {
        world_after(1, NULL, lose_promotion, data);
        roles_change(leader, standby, RAFT_VOTER);
        return;
    }
    promoter = leader->id;
    for (raft_id from = 1; from <= standby; from++) {
        for (raft_id to = 1; to <= standby; to++) {
            net_block(from, to, has_promotion(from) != has_promotion(to));
        }
    }
    cut_successor(NULL, NULL);
}

/* One standby dies, one is frozen, and the disk of one hangs. */
static void fail_standbys(struct node *nobody, void *data)
{
    raft_id last = world.scenario->nodes;

    (void)nobody;
    (void)data;
    process_crash(node_of_id(last), "a standby fails", world.heal_ms);
    node_of_id(last - 1)->thaw_ms = world.heal_ms;
    node_of_id(last - 2)->disk.stall_end_ms = world.heal_ms;
    node_of_id(last - 2)->disk.stall_write_ms = UINT64_MAX;
}

void roles_setup(void)
{
    if (world.scenario->last_demotion) {
        world_after(1000ull * world.scenario->seconds - LAST_DEMOTION_MS, NULL, demote_last, NULL);
    }
    if (world.scenario->lost_promotion) {
        world_after(FAIL_MS, NULL, lose_promotion, NULL);
    }
    if (world.scenario->standbys_fail && 1000ull * world.scenario->seconds > FAIL_MS) {
        world_after(FAIL_MS, NULL, fail_standbys, NULL);
    }
}
