/* The planner of `apply`, and of all commands that rebuild hosts. Each topic adds its steps, which
 * are then sorted, and limited to the goal. */
#include <netinet/in.h>
#include <string.h>

#include "cli/deploy/plan.h"

static void note_ports(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;

    if (plan->first == config->host_count &&
        (config->client_port < IPPORT_RESERVED || config->peer_port < IPPORT_RESERVED ||
         (config->metrics_port > 0 && config->metrics_port < IPPORT_RESERVED))) {
        NOTE(plan, "a node cannot listen at a port below 1024: choose another, or first lower "
                   "net.ipv4.ip_unprivileged_port_start on each host");
    }
}

static void note_others(struct deploy_plan *plan)
{
    const struct deploy_cluster *cluster = &plan->world->cluster;

    for (unsigned i = 0; cluster->quorum && i < cluster->facts.node_count; i++) {
        const char *name = cluster->facts.nodes[i].name;

        if (deploy_world_index(plan->config, name) == plan->config->host_count) {
            NOTE(plan,
                 "the cluster has a node %s that the file does not describe: `quadhsm node remove "
                 "%s` removes it",
                 name, name);
        }
    }
}

/* ---- the order ---- */

/* Witnesses get their votes after the other nodes, because the cluster refuses more witnesses than
 * hsm nodes. */
static unsigned rank(const struct deploy_config *config, const struct deploy_step *step)
{
    bool late = step->kind >= STEP_REPLACE && step->kind <= STEP_PROMOTE &&
                !node_kind_has_master_key(config->hosts[step->index].kind);

    if (step->early) {
        return 2u * STEP_RECONFIGURE - 1;
    }
    return late ? 2u * STEP_PROMOTE + 1 : 2u * step->kind;
}

static void move_forward(struct deploy_plan *plan, unsigned from, unsigned to)
{
    struct deploy_step step = plan->steps[from];

    memmove(&plan->steps[to + 1], &plan->steps[to], (from - to) * sizeof(step));
    plan->steps[to] = step;
}

/* Steps of the same rank keep the order of the file. */
static void sort_steps(struct deploy_plan *plan, unsigned begin)
{
    const struct deploy_config *config = plan->config;

    for (unsigned i = begin + 1; i < plan->count; i++) {
        unsigned to = i;

        while (to > begin && rank(config, &plan->steps[to - 1]) > rank(config, &plan->steps[i])) {
            to--;
        }
        move_forward(plan, i, to);
    }
}

static bool adds_voter(const struct deploy_config *config, const struct deploy_step *step)
{
    return (step->kind == STEP_JOIN || step->kind == STEP_PROMOTE) &&
           node_kind_votes(config->hosts[step->index].kind);
}

/* Demotions come last, so that the cluster can lose as many nodes as before. Only a cluster that
 * has VOTERS_MAX voters needs a demotion before each new voter. */
static void make_room_for_voters(struct deploy_plan *plan)
{
    const struct facts *facts = &plan->world->cluster.facts;
    unsigned voters = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        voters += node_kind_votes(facts->nodes[i].kind);
    }
    for (unsigned i = 0; i < plan->count; i++) {
        unsigned demotion = i;

        if (!adds_voter(plan->config, &plan->steps[i])) {
            continue;
        }
        while (demotion < plan->count && plan->steps[demotion].kind != STEP_DEMOTE) {
            demotion++;
        }
        if (voters >= VOTERS_MAX && demotion < plan->count) {
            move_forward(plan, demotion, i);
            voters--;
        } else {
            voters++;
        }
    }
}

/* ---- the goal ---- */

/* Why the restart of @step must wait for the hosts that are gone, or NULL. It waits for a key only
 * if a host of the file could end that wait. */
static const char *find_obstacle(const struct deploy_plan *plan, const struct deploy_step *step)
{
    if (plan->config->hosts[step->index].unlock.method == CONFIG_UNLOCK_MEMBER &&
        !deploy_world_has_key_giver(plan->world, step->index, ~plan->absent) &&
        deploy_world_has_key_giver(plan->world, step->index, plan->absent)) {
        return "no other node is there to unlock it";
    }
    return deploy_guard_is_busy(plan) ? "a job is unfinished"
                                      : deploy_guard_restart(plan, step->index);
}

static void limit_to_goal(struct deploy_plan *plan, unsigned begin)
{
    unsigned kept = begin;

    for (unsigned i = begin; i < plan->count; i++) {
        const struct deploy_step *step = &plan->steps[i];
        const struct deploy_step_type *type = deploy_step_type(step);
        const char *obstacle = (type->traits & DOES_STOP) != 0 ? find_obstacle(plan, step) : NULL;
        bool for_apply =
            (type->place == AT_CLUSTER && step->kind != STEP_BAN && step->kind != STEP_MEMBERS) ||
            (type->traits & ONLY_APPLY) != 0;

        if (plan->goal->kind != DEPLOY_APPLY && for_apply) {
            NOTE(plan, "the cluster also differs from the file in other ways, which this command "
                       "leaves: see `quadhsm deploy plan FILE`");
        } else if (obstacle != NULL) {
            NOTE(plan, "%s keeps its configuration for now, because %s",
                 deploy_step_place(plan->config, step), obstacle);
        } else if (type->place != AT_NODE || (type->traits & DOES_INSTALL) == 0 ||
                   !deploy_guard_is_busy(plan) || plan->goal->kind != DEPLOY_APPLY) {
            plan->steps[kept++] = *step;
        }
    }
    plan->count = kept;
}

/* Without a majority, the host that is not reached may have the only good data. The command could
 * then found a second cluster, or start nodes that a recovery has left out. With one, a node that
 * answers neither on its host nor to the others is as good as gone. */
static bool choose_hosts(struct deploy_plan *plan, uint64_t nodes)
{
    const struct deploy_world *world = plan->world;
    uint64_t needed = 0;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *seen = &world->nodes[i];
        const struct facts_node *node = deploy_world_node(world, i);
        bool rebuilt = DEPLOY_HAS(plan->rebuilt, i);
        bool hangs = seen->state == HOST_SILENT && !rebuilt && node != NULL && !node->connected;
        bool of_job =
            !rebuilt && deploy_guard_is_busy(plan) && (!deploy_seen_member(seen) || seen->former);

        if (world->cluster.quorum &&
            (!DEPLOY_HAS(nodes, i) || !deploy_seen_reached(seen) || hangs || of_job)) {
            plan->absent |= DEPLOY_HOST(i);
            deploy_plan_pass_over(plan, plan->config->hosts[i].name,
                                  !DEPLOY_HAS(nodes, i) ? ""
                                  : hangs ? "its node hangs: restart it, or rebuild it with "
                                            "`quadhsm deploy replace FILE HOST`"
                                          : seen->error);
        } else if (!rebuilt || seen->state != HOST_SILENT) {
            needed |= DEPLOY_HOST(i);
        }
    }
    if (deploy_plan_check_reached(plan, needed)) {
        return true;
    }
    if (plan->refusal_status == EXIT_UNREACHABLE && world->local.has_client) {
        CONFLICT(plan, "going on without a host needs a majority. Start and unlock the other "
                       "nodes. If too few are left, see `quadhsm deploy recover FILE`");
    }
    return false;
}

/* Does the file, or a node that needs a new one, depend on the unlock policy? */
static bool needs_unlocking(const struct deploy_plan *plan)
{
    bool needs = plan->config->shares.out != NULL || deploy_wants_members(plan->config);

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *seen = &plan->world->nodes[i];

        needs |= seen->has_data && seen->edits.unlock.method == CONFIG_UNLOCK_MEMBER &&
                 seen->edits.config == SEEN_CONFIG_OLD;
    }
    return needs;
}

static void check_client(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;

    if (plan->first < config->host_count && !plan->world->local.has_client) {
        CONFLICT(plan,
                 "%s: belongs to a cluster already, and %s/%s has no client.yaml; name an "
                 "administrator's client.yaml with --config. If making the cluster has failed, see "
                 "the last sections of deploy.md",
                 config->hosts[plan->first].name, config->output, config->admin);
    } else if (plan->first == config->host_count && plan->world->local.has_client) {
        CONFLICT(plan,
                 "no host belongs to a cluster, but there is a client.yaml in %s/%s. If the "
                 "cluster was lost, keep all files, and run `quadhsm deploy restore FILE`. "
                 "Otherwise move that folder away to make a new cluster",
                 config->output, config->admin);
    } else if (plan->first == config->host_count && deploy_guard_is_busy(plan)) {
        CONFLICT(plan, "no new cluster is made on these hosts");
    }
}

/* The steps that the plan has already stay in front. */
static void plan_hosts(struct deploy_plan *plan, uint64_t nodes, uint64_t gateways)
{
    const struct deploy_world *world = plan->world;
    const struct deploy_config *config = plan->config;
    uint64_t members = deploy_world_select(world, deploy_seen_member);
    unsigned begin = plan->count;

    if (!choose_hosts(plan, nodes) ||
        !deploy_plan_knows(plan, (gateways != 0 ? NEED_GATEWAYS : 0) | NEED_LISTS |
                                     (needs_unlocking(plan) ? NEED_UNLOCKING : 0))) {
        return;
    }
    for (unsigned i = 0; i < config->host_count;
         i++) { /* The empty host of a removed node stays so. */
        if (!DEPLOY_HAS(plan->rebuilt | members, i) &&
            deploy_plan_removed(plan, THING_NODE, config->hosts[i].name, false)) {
            plan->absent |= DEPLOY_HOST(i);
        }
    }
    plan->first = members != 0 ? (unsigned)__builtin_ctzll(members) : config->host_count;
    plan->partial = members != 0 && !world->cluster.quorum;
    check_client(plan);
    if (world->cluster.lacks_stolen) {
        deploy_plan_add(plan, STEP_BAN, 0);
    }
    deploy_plan_nodes(plan);
    if (!plan->partial) {
        deploy_plan_undrains(plan);
        deploy_plan_placement(plan);
        deploy_builds_plan_hold(plan);
        deploy_plan_partitions(plan);
        deploy_plan_clients(plan);
        deploy_plan_controls(plan);
        deploy_plan_timers(plan);
    }
    if (world->cluster.trail_unread) {
        NOTE(plan, "apply adds nothing that the audit trail shows as removed: log in to see that "
                   "in the plan, with --password-file or --user");
    }
    note_ports(plan);
    note_others(plan);
    sort_steps(plan, begin);
    make_room_for_voters(plan);
    if (!plan->partial) {
        deploy_plan_gateways(plan, gateways);
        deploy_plan_approvals(plan);
        deploy_plan_copies(plan);
    }
    limit_to_goal(plan, begin);
    for (unsigned i = 0; i < config->gateway_count; i++) {
        deploy_plan_pass_over(plan, config->gateways[i].host.name,
                              DEPLOY_HAS(gateways, i) ? world->gateways[i].error : "");
    }
}

void deploy_plan_apply(struct deploy_plan *plan)
{
    plan_hosts(plan, UINT64_MAX, UINT64_MAX);
}

void deploy_plan_rebuild(struct deploy_plan *plan, uint64_t nodes, uint64_t gateways)
{
    plan->absent = 0;
    plan->rebuilt = nodes;
    plan->rebuilt_gateways = gateways;
    plan_hosts(plan, nodes, gateways);
}

void deploy_plan_replace(struct deploy_plan *plan)
{
    if (plan->world->cluster.quorum) {
        deploy_plan_rebuild(plan, deploy_world_nodes(plan->config, plan->goal->names, true),
                            deploy_world_gateways(plan->config, plan->goal->names));
    } else {
        CONFLICT(plan, "no majority of the voters answers, and replacing needs one. Start and "
                       "unlock the nodes that you have. If too few are left, run `quadhsm deploy "
                       "recover FILE`, and if none is left, `quadhsm deploy restore FILE`");
    }
}
