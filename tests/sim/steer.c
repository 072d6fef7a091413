/* Carries out the decisions of membership/placement.h in the simulated cluster. */
#include "tests/sim/steer.h"

#include "raft-glue/guard/members.h"
#include "raft-glue/membership/placement.h"
#include "tests/sim/check.h"
#include "tests/sim/majority.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/process.h"
#include "tests/sim/roles.h"
#include "tests/sim/world.h"

#define STEP_MS 200u
#define ANSWER_MS 1000u /* a member answers if it was heard within this time */
#define DEAD_MS 3000u
#define DEATHS_APART_MS 10000u
#define SECONDS_JUDGED_MIN 40u
#define PREFERRED 1u /* the server of the preferred region */
#define FLAP_DOWN_MS 2000u
/* The link is up for longer than the first hold time, and for shorter than the second. */
#define FLAP_UP_MS_MIN (LEAD_BACK_OFF_MS_MIN + 3000u)
#define FLAP_UP_MS_MAX (2 * LEAD_BACK_OFF_MS_MIN - 3000u)

#define STAGES 5u /* of an exchange: it is recorded, and two changes are appended and committed */
#define ROLES 4u  /* of the second victim */

static unsigned deaths;
static bool recorded[SCENARIO_NODES_MAX + 1]; /* the servers that should vote, by their ids */
static struct placement_exchange first;       /* of this run */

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
    struct lead_member member = lead_roster_member(&process->lead.roster, server->id);

    return (struct placement_member){.id = server->id,
                                     .region = node_region(server->id),
                                     .voter = recorded[server->id],
                                     .has_vote = server->role == RAFT_VOTER,
                                     .witness = member.witness,
                                     .fit = answers && lead_is_fit(&member),
                                     .silent_ms = answers ? 0 : silent_ms + 1};
}

/* Make the membership follow the records, or else change the records, as the daemon's jobs do. */
static void repair(struct node *leader, const struct placement_cluster *cluster)
{
    struct placement_exchange exchange = placement_repair(cluster, DEAD_MS);

    for (enum placement_turn turn = 0; turn < PLACEMENT_KEEP; turn++) {
        for (unsigned i = 0; i < cluster->count; i++) {
            raft_id id = cluster->members[i].id;

            if (placement_turn(cluster, id) == turn) {
                roles_change(leader, id, turn == PLACEMENT_PROMOTE ? RAFT_VOTER : RAFT_STANDBY);
                return;
            }
        }
    }
    if (exchange.promoted != 0 && leader->process->raft.configuration_uncommitted_index == 0) {
        recorded[exchange.promoted] = true;
        recorded[exchange.demoted] = false;
        node_of_id(exchange.promoted)->demoted = false;
        node_of_id(exchange.demoted)->demoted = true;
        first = first.promoted != 0 ? first : exchange;
    }
}

static void steer(struct node *node, void *data)
{
    struct node_process *process = node->process;
    const struct raft_configuration *configuration = &process->raft.configuration;
    struct placement_cluster cluster = {.leader = process->guard.role.leader};

    (void)data;
    world_after(STEP_MS, node, steer, NULL);
    if (!node_leads(node)) {
        process->followed_ms = world.now_ms;
    }
    if (node == check_find_leader()) {
        for (unsigned i = 0; i < configuration->n; i++) {
            cluster.members[cluster.count++] = describe(node, &configuration->servers[i]);
        }
        repair(node, &cluster);
    }
}

static void attach(struct node *node)
{
    if (world.scenario->repairs) {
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

        if ((server->role == RAFT_VOTER) != recorded[server->id] ||
            (recorded[server->id] && node_of_id(server->id)->state == NODE_DEAD)) {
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

/* Would the first voters, which no repair has changed, be a majority without the server @lost? */
static bool first_voters_survive(raft_id lost)
{
    unsigned living = 0;

    for (raft_id id = 1; id <= voters_wanted(); id++) {
        living += id != lost && node_of_id(id)->state != NODE_DEAD;
    }
    return living > voters_wanted() / 2;
}

static unsigned stage_of(const struct raft *raft)
{
    unsigned changes = (unsigned)members_is_standby(raft, first.demoted) +
                       (unsigned)!members_is_standby(raft, first.promoted);

    return 2 * changes - (changes > 0 && raft->configuration_uncommitted_index != 0);
}

/* The victim dies for ever if the cluster would survive that without a repair. */
static void strike(const struct node *leader)
{
    raft_id roles[ROLES] = {first.promoted, first.demoted, leader->id, 1};
    struct node *victim;

    while (roles[3] == leader->id || roles[3] == first.demoted) {
        roles[3]++;
    }
    victim = node_of_id(roles[world.seed / STAGES % ROLES]);
    if (victim->state == NODE_DEAD) {
        return;
    }
    if (first_voters_survive(victim->id)) {
        process_kill(victim);
    } else {
        process_crash(victim, "a second fault", DEAD_MS / 2);
    }
}

static void check_majority(const struct raft *raft)
{
    unsigned living = 0;

    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        living += !members_is_standby(raft, id) && node_of_id(id)->state != NODE_DEAD;
    }
    if (living <= majority_count_voters(raft) / 2) {
        world_violation("REPAIR: it has left %u of %u voters alive", living,
                        majority_count_voters(raft));
    }
}

/* The seed chooses the stage of the first exchange at which a second fault comes, and its victim.
 * STAGES * ROLES consecutive seeds try all of them. */
static void watch(struct node *nobody, void *data)
{
    static bool struck;
    const struct node *leader = check_find_leader();

    (void)nobody;
    if (leader != NULL) {
        check_majority(&leader->process->raft);
    }
    if (leader != NULL && !struck && first.promoted != 0 &&
        stage_of(&leader->process->raft) >= world.seed % STAGES) {
        struck = true;
        strike(leader);
    } else if (leader != NULL && deaths == 0 && world.scenario->region_size == 1) {
        deaths++;
        process_kill(node_of_id(leader->id % voters_wanted() + 1));
    }
    if (!world.healed) {
        world_after(1, NULL, watch, data);
    }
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
    for (raft_id id = 1; id <= voters_wanted(); id++) {
        recorded[id] = true;
    }
    if (world.scenario->second_fault) {
        world_after(1, NULL, watch, NULL);
    } else if (world.scenario->repairs) {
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
    bool calm = scenario->crash == 0 && scenario->partition == 0 && !scenario->second_fault;

    if (scenario->repairs && !is_repaired(&leader->process->raft)) {
        world_stuck("REPAIR: n%llu does not have %u living voters", leader->id, voters_wanted());
    }
    if (scenario->repairs && calm && scenario->seconds >= SECONDS_JUDGED_MIN &&
        deaths != scenario->standbys) {
        world_stuck("REPAIR: it was so slow that only %u voters died", deaths);
    }
    if (scenario->flaps && node_region(leader->id) != node_region(PREFERRED)) {
        world_stuck("PREFER: n%llu leads at the end", leader->id);
    }
}
