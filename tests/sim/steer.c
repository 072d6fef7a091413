/* Carries out the decisions of log/placement.h in the simulated cluster. */
#include "tests/sim/steer.h"

#include "raft-glue/log/lag.h"
#include "tests/sim/check.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/process.h"
#include "tests/sim/roles.h"
#include "tests/sim/world.h"

#define STEP_MS 200u
#define ANSWER_MS 1000u /* a member answers if it was heard within this time */
#define TRANSFER_MS 2000u
#define DEAD_MS 3000u
#define DEATHS_APART_MS 10000u
#define SECONDS_JUDGED_MIN 40u
#define PREFERRED 1u /* the server of the preferred region */
#define FLAP_DOWN_MS 2000u
/* The link is up for longer than the first hold time, and for shorter than the second. */
#define FLAP_UP_MS_MIN (PLACEMENT_HOLD_MS_MIN + 3000u)
#define FLAP_UP_MS_MAX (2 * PLACEMENT_HOLD_MS_MIN - 3000u)

static unsigned deaths;

static unsigned region_of(raft_id id)
{
    return (unsigned)(id - 1) / world.scenario->region_size;
}

static unsigned voters_wanted(void)
{
    return world.scenario->nodes - world.scenario->standbys;
}

/* The processes. */

static struct placement_member describe(const struct node *node, const struct raft_server *server)
{
    const struct node_process *process = node->process;
    uint64_t heard_ms = process->heard_ms[server->id];
    uint64_t silent_ms =
        world.now_ms - (heard_ms > process->followed_ms ? heard_ms : process->followed_ms);
    bool answers = server->id == node->id || world.now_ms < heard_ms + ANSWER_MS;
    raft_index match = 0;

    (void)members_match_index(&process->raft, server->id, &match);
    return (struct placement_member){.id = server->id,
                                     .region = region_of(server->id),
                                     .voter = server->role == RAFT_VOTER,
                                     .witness = server->id == world.scenario->witness,
                                     .fit = answers &&
                                            match + LAG_ENTRIES_MAX >= process->raft.commit_index,
                                     .silent_ms = answers ? 0 : silent_ms + 1};
}

/* The checks look for a ready leader in the middle and at the end of the time without faults, and
 * must not meet a transfer. */
static bool check_is_near(void)
{
    uint64_t half_ms = 500ull * world.scenario->heal_seconds;

    return world.healed && (world.now_ms - world.heal_ms) % half_ms >= half_ms - TRANSFER_MS;
}

static void steer(struct node *node, void *data)
{
    struct node_process *process = node->process;
    const struct raft_configuration *configuration = &process->raft.configuration;
    struct placement_cluster cluster = {.leader = process->guard.role.leader};
    const unsigned region = region_of(PREFERRED);
    struct placement_step step;
    raft_id heir;

    (void)data;
    world_after(STEP_MS, node, steer, NULL);
    if (!node_leads(node)) {
        process->followed_ms = world.now_ms;
    }
    if (check_is_near()) {
        return;
    }
    for (unsigned i = 0; i < configuration->n; i++) {
        cluster.members[cluster.count++] = describe(node, &configuration->servers[i]);
    }
    heir = placement_prefer(&process->preference, &cluster, node->id, &region,
                            world.scenario->prefers, world.now_ms);
    step = placement_repair(&cluster, voters_wanted(), DEAD_MS);
    if (heir != 0) {
        world.result->transfers += failover_hand_over(&process->failover, heir);
    } else if (world.scenario->repairs && node_leader_ready(node) &&
               step.action != PLACEMENT_NONE) {
        roles_change(node, step.id, step.action == PLACEMENT_PROMOTE ? RAFT_VOTER : RAFT_STANDBY);
    }
}

static void attach(struct node *node)
{
    if (world.scenario->region_size != 0) {
        node->process->followed_ms = world.now_ms;
        world_after(STEP_MS, node, steer, NULL);
    }
}

/* The faults. */

static bool is_repaired(const struct raft *raft)
{
    unsigned count = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];

        if (server->role == RAFT_VOTER && node_of_id(server->id)->state == NODE_DEAD) {
            return false;
        }
        count += server->role == RAFT_VOTER;
    }
    return count == voters_wanted() && raft->configuration_uncommitted_index == 0;
}

/* One voter after the other dies for ever, each when the previous one has been replaced. */
static void kill_voter(struct node *nobody, void *data)
{
    struct node *leader = check_find_leader();
    struct node *victim =
        world_chance(0.3) ? leader : node_of_id(world_between(1, world.scenario->nodes));

    (void)nobody;
    (void)data;
    if (world.healed || deaths == world.scenario->standbys) {
        return;
    }
    if (leader == NULL || !is_repaired(&leader->process->raft) ||
        members_is_standby(&leader->process->raft, victim->id)) {
        world_after(STEP_MS, NULL, kill_voter, NULL);
        return;
    }
    deaths++;
    process_kill(victim);
    world_after(world_between(1, DEATHS_APART_MS), NULL, kill_voter, NULL);
}

static void flap(struct node *nobody, void *data)
{
    static bool down;

    (void)nobody;
    (void)data;
    if (world.healed) {
        return;
    }
    down = !down;
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        net_block(id, PREFERRED, down);
        net_block(PREFERRED, id, down);
    }
    world_after(down ? FLAP_DOWN_MS : world_between(FLAP_UP_MS_MIN, FLAP_UP_MS_MAX), NULL, flap,
                NULL);
}

void steer_setup(void)
{
    world.started = attach;
    if (world.scenario->repairs) {
        world_after(world_between(1, DEATHS_APART_MS), NULL, kill_voter, NULL);
    }
    if (world.scenario->flaps) {
        world_after(FLAP_UP_MS_MIN, NULL, flap, NULL);
    }
}

void steer_end(void)
{
    const struct scenario *scenario = world.scenario;
    const struct node *leader = check_find_leader();
    bool calm = scenario->crash == 0 && scenario->partition == 0;

    if (scenario->repairs && !is_repaired(&leader->process->raft)) {
        world_stuck("REPAIR: n%llu does not have %u living voters", leader->id, voters_wanted());
    }
    if (scenario->repairs && calm && scenario->seconds >= SECONDS_JUDGED_MIN &&
        deaths != scenario->standbys) {
        world_stuck("REPAIR: it was so slow that only %u voters died", deaths);
    }
    if (scenario->flaps && region_of(leader->id) != region_of(PREFERRED)) {
        world_stuck("PREFER: n%llu leads at the end", leader->id);
    }
}
