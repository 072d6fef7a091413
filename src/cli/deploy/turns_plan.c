/* Plans `restart` and `upgrade`: which hosts take a turn, and in which order. */
#include <string.h>

#include "cli/deploy/plan.h"

#define RESUME_S 86400u /* A later restart has a reason of its own, and starts anew. */

static bool concerns(const struct deploy_plan *plan, const char *name)
{
    return json_array_size(plan->goal->names) == 0 || deploy_names_has(plan->goal->names, name);
}

static bool continues(const struct deploy_plan *plan)
{
    const struct deploy_job *job = &plan->world->job;

    if (!deploy_world_job_open(plan->world) || job->kind != plan->goal->kind) {
        return false;
    }
    return plan->world->holds_job || job->kind == DEPLOY_UPGRADE ||
           (json_equal(job->hosts, plan->goal->names) &&
            plan->world->unix_s < job->began_unix_s + RESUME_S);
}

/* A package that is only half installed has no version. */
static bool needs_packages(const struct deploy_plan *plan, const struct deploy_seen *seen,
                           bool is_node)
{
    return plan->goal->kind == DEPLOY_UPGRADE &&
           (seen->compared != 0 || seen->version[0] == '\0' ||
            (is_node && plan->config->chaos && !seen->has_chaos && plan->goal->has_chaos));
}

static bool is_due(struct deploy_plan *plan, const char *name, const struct deploy_seen *seen,
                   bool is_node)
{
    if (plan->goal->kind == DEPLOY_RESTART) {
        return !plan->continues || !deploy_names_has(plan->world->job.done, name) || !seen->runs ||
               seen->replaced_libraries;
    }
    if (seen->compared > 0 && !plan->goal->back) {
        deploy_plan_refuse(
            plan, EXIT_FAILED, "name the folder of the newer packages, or go back with --back DIR",
            "%s has %s, which is newer than %s", name, seen->version, plan->world->version);
    }
    return needs_packages(plan, seen, is_node) || (is_node ? seen->former_build : !seen->runs);
}

/* ---- nodes ---- */

/* Nobody waits for a host that was not reached, or for a node that is down and gets no turn. The
 * same holds for a replica that is down, unless an earlier run stopped there and may be the cause.
 * Only the cluster knows the role of a node that is down. */
static bool is_absent(const struct deploy_plan *plan, unsigned index)
{
    const struct deploy_seen *seen = &plan->world->nodes[index];
    const struct facts_node *node = deploy_world_node(plan->world, index);
    bool is_replica = node != NULL && !node_kind_votes(node->kind) && !node->voter;

    return !deploy_seen_answers(seen) &&
           (!deploy_seen_reached(seen) || !concerns(plan, plan->config->hosts[index].name) ||
            (is_replica && !deploy_world_own_drain(plan->world, index)));
}

static bool check_nodes(struct deploy_plan *plan)
{
    bool any_reached = deploy_world_select(plan->world, deploy_seen_reached) != 0;

    for (unsigned i = 0; any_reached && i < plan->config->host_count; i++) {
        plan->absent |= is_absent(plan, i) ? DEPLOY_HOST(i) : 0;
    }
    if (!deploy_plan_check_reached(plan, ~plan->absent)) {
        return false;
    }
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *seen = &plan->world->nodes[i];
        const char *name = plan->config->hosts[i].name;

        if (!concerns(plan, name)) {
            continue;
        }
        deploy_plan_pass_over(plan, name, seen->error);
        if (deploy_seen_reached(seen) && !deploy_seen_member(seen) && !deploy_guard_is_busy(plan)) {
            deploy_plan_refuse(plan, EXIT_FAILED, "add it with `quadhsm deploy apply FILE`",
                               "%s is not a node of the cluster yet", name);
        } else if (seen->former && !deploy_guard_is_busy(plan)) {
            deploy_plan_refuse(plan, EXIT_FAILED, "`quadhsm deploy plan FILE` says what to do",
                               "%s is no node of the cluster", name);
        }
    }
    return plan->refusal[0] == '\0';
}

/* A node that is down goes first, because the other turns wait for it, and then one that an
 * earlier run left drained. Witnesses follow, because they serve no clients. A build that fails at
 * a replica costs no vote. The leader is last, so that leadership moves as seldom as possible. */
enum rank {
    RANK_DOWN,
    RANK_DRAINED,
    RANK_ABSENT,
    RANK_WITNESS,
    RANK_REPLICA,
    RANK_FOLLOWER,
    RANK_LEADER
};

static enum rank rank(const struct deploy_plan *plan, unsigned index)
{
    const struct deploy_seen *seen = &plan->world->nodes[index];

    if (DEPLOY_HAS(plan->absent, index)) {
        return RANK_ABSENT;
    }
    if (!deploy_seen_answers(seen) || deploy_world_own_drain(plan->world, index)) {
        return deploy_seen_answers(seen) ? RANK_DRAINED : RANK_DOWN;
    }
    if (!node_kind_may_lead(seen->kind)) {
        return node_kind_votes(seen->kind) ? RANK_WITNESS : RANK_REPLICA;
    }
    return seen->leading ? RANK_LEADER : RANK_FOLLOWER;
}

/* Is @index the only host whose node will serve clients? */
static bool serves_alone(const struct deploy_plan *plan, unsigned index)
{
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        bool drained =
            plan->world->nodes[i].state == HOST_DRAINED && !deploy_world_own_drain(plan->world, i);

        if ((node_kind_serves(plan->config->hosts[i].kind) && !DEPLOY_HAS(plan->absent, i) &&
             !drained) != (i == index)) {
            return false;
        }
    }
    return true;
}

static void plan_node(struct deploy_plan *plan, unsigned index, enum rank wanted)
{
    const struct deploy_seen *seen = &plan->world->nodes[index];
    const char *name = plan->config->hosts[index].name;
    /* A node that was unlocked after an earlier run would only be locked again. */
    bool down = !deploy_seen_answers(seen) || (wanted <= RANK_ABSENT && seen->state == HOST_LOCKED);

    if (!deploy_seen_reached(seen) || rank(plan, index) != wanted || !concerns(plan, name) ||
        !(is_due(plan, name, seen, true) || down)) {
        return;
    }
    deploy_plan_add(plan, plan->goal->kind == DEPLOY_RESTART ? STEP_RESTART : STEP_UPGRADE, index)
        ->parts = needs_packages(plan, seen, true);
    if (serves_alone(plan, index)) {
        NOTE(plan, "applications may find no node while %s restarts", name);
    }
    if (seen->edits.unlock.method == CONFIG_UNLOCK_MEMBER && deploy_seen_unlocked(seen) &&
        plan->goal->kind == DEPLOY_RESTART && plan->world->cluster.quorum &&
        deploy_plan_knows(plan, NEED_UNLOCKING)) {
        plan->members = plan->world->cluster.unlocking.members ? MEMBERS_ALLOWED : MEMBERS_DENIED;
    }
}

static void plan_nodes(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    unsigned replicas = deploy_config_count(config, NODE_KIND_REPLICA, NULL);

    for (enum rank wanted = RANK_DOWN; wanted <= RANK_LEADER; wanted++) {
        for (unsigned i = 0; i < config->host_count; i++) {
            plan_node(plan, i, wanted);
        }
        if (wanted == RANK_DRAINED) {
            deploy_plan_undrains(plan);
        }
    }
    if (deploy_plan_hosts_with(plan, DOES_STOP) != 0 &&
        (plan->world->cluster.usable ? plan->world->cluster.voters
                                     : config->host_count - replicas) <= 2) {
        NOTE(plan, "changes wait while a %s restarts", replicas > 0 ? "voter" : "node");
    }
}

/* ---- the way back ---- */

static bool changes_build(const struct deploy_seen *seen)
{
    return deploy_seen_reached(seen) &&
           (seen->compared != 0 || seen->version[0] == '\0' || seen->former_build);
}

static bool is_older(const struct deploy_seen *seen)
{
    return seen->compared < 0;
}

/* --back also installs newer packages. */
static void plan_way_back(struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    bool changes = deploy_world_select(world, changes_build) != 0;

    if (plan->goal->back && deploy_world_select(world, is_older) == 0) {
        if (changes && (deploy_builds_format(world, world->version) == 0 ||
                        world->cluster.facts.format == 0)) {
            NOTE(plan,
                 "it is not known whether %s reads the cluster's format. If the first node "
                 "does not start, upgrade it again",
                 world->version);
        }
        return;
    }
    if (changes && world->cluster.quorum) {
        deploy_plan_add(plan, STEP_WAY_BACK, 0);
    } else if (changes) {
        NOTE(plan, "no backup is made, because no majority of the voters answers");
    }
    deploy_builds_plan_hold(plan);
    if (changes) {
        deploy_builds_note_way_back(plan);
    }
}

/* ---- gateways ---- */

/* Gateways that are down go first, because they then serve during the other turns. A wrong file
 * refuses all turns, because new packages restart a gateway on a node's machine. */
static void plan_gateways(struct deploy_plan *plan)
{
    for (unsigned pass = 0; pass < 2 * plan->config->gateway_count; pass++) {
        unsigned i = pass % plan->config->gateway_count;
        const struct deploy_seen *seen = &plan->world->gateways[i];
        const char *name = plan->config->gateways[i].host.name;

        if (!concerns(plan, name) || seen->runs != (pass >= plan->config->gateway_count)) {
            continue;
        }
        deploy_plan_pass_over(plan, name, seen->error);
        if (seen->wrong_file && seen->runs) {
            deploy_plan_refuse(plan, EXIT_FAILED,
                               "`quadhsm-gateway --config " GATEWAY_CONFIG_PATH
                               " --check` there says what is wrong",
                               "%s would not start again", name);
        }
        if (seen->has_data && seen->edits.config != SEEN_CONFIG_NONE &&
            is_due(plan, name, seen, false)) {
            deploy_plan_add(plan,
                            plan->goal->kind == DEPLOY_RESTART ? STEP_GATEWAY_RESTART
                                                               : STEP_GATEWAY_UPGRADE,
                            i);
            NOTE(plan, "a gateway refuses its callers while it restarts");
        }
    }
}

void deploy_plan_turns(struct deploy_plan *plan)
{
    const struct deploy_job *job = &plan->world->job;

    plan->continues = continues(plan);
    if (!check_nodes(plan) || !deploy_plan_knows(plan, NEED_GATEWAYS)) {
        return;
    }
    if (plan->continues && json_array_size(job->done) > 0 && !plan->world->holds_job) {
        NOTE(plan, "this continues an earlier run; to start anew, first end that with --abort");
    }
    if (plan->continues && job->version[0] != '\0' && !plan->goal->back &&
        strcmp(job->version, plan->world->version) != 0) {
        NOTE(plan, "%s began an upgrade to %s, and this one takes its place", job->user,
             job->version);
    }
    if (plan->goal->kind == DEPLOY_UPGRADE) {
        plan_way_back(plan);
    }
    plan_nodes(plan);
    plan_gateways(plan);
    plan->partial = plan->count > 0 && !plan->world->cluster.answered; /* It knows the drains. */
}
