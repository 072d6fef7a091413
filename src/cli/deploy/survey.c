/* Gathers what a plan is made from, and limits the plan to its goal. See survey.h. */
#include "cli/deploy/survey.h"

#include <string.h>

#include "base/os/thread.h"
#include "cli/deploy/controls.h"
#include "cli/deploy/gateway.h"
#include "cli/deploy/gateway_client.h"
#include "cli/deploy/planner.h"
#include "cli/deploy/removed.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/steps.h"
#include "cli/term/progress.h"

struct survey {
    struct deploy *deploy;
    const struct deploy_goal *goal;
    struct deploy_seen seen[NODES_MAX], gateways[DEPLOY_GATEWAYS_MAX];
    struct deploy_cluster cluster;
};

/* ---- looking ---- */

int deploy_survey_hosts(struct deploy *deploy, struct deploy_seen ret_seen[NODES_MAX])
{
    struct progress *progress = progress_begin(&deploy->cli->output, true, "looking at the hosts");
    int status = deploy_look(deploy, ret_seen);

    progress_end(progress);
    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->host_count; i++) {
        deploy->unreached |= ret_seen[i].reached ? 0 : DEPLOY_HOST(i);
    }
    return status;
}

static int ask_cluster(struct deploy *deploy, struct deploy_seen *seen,
                       struct deploy_cluster *ret_cluster)
{
    static const char *const partitions[] = {"partition", "list", "--json", NULL};
    static const char *const clients[] = {"client", "list", "--json", NULL};
    int status = deploy_ask_cluster(deploy, seen, &ret_cluster->status);

    if (!deploy_has_quorum(ret_cluster->status)) { /* The voters are started first. */
        json_decref(ret_cluster->status);
        ret_cluster->status = NULL;
        return status;
    }
    status = deploy_command(deploy, false, partitions, "listing the partitions",
                            &ret_cluster->partitions);
    if (status == EXIT_DONE) {
        status =
            deploy_command(deploy, false, clients, "listing the clients", &ret_cluster->clients);
    }
    return status;
}

static void free_cluster(struct deploy_cluster *cluster)
{
    json_t *const all[] = {cluster->status,          cluster->partitions, cluster->clients,
                           cluster->backups,         cluster->unlocking,  cluster->approvals,
                           cluster->users,           cluster->removed,    cluster->officer_keys,
                           cluster->revoked_gateways};

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        json_decref(all[i]);
    }
}

static void survey_close(struct survey *survey)
{
    free_cluster(&survey->cluster);
}

/* A successor joins in the role that its node had last, which a repair may have changed. Returns
 * true if that changes the configuration of a host. */
static bool adopt_roles(const struct survey *survey)
{
    struct deploy_config *config = survey->deploy->config;
    const json_t *nodes = json_object_get(survey->cluster.status, "nodes");
    bool changed = false;

    for (unsigned i = 0; i < config->host_count; i++) {
        struct deploy_host *host = &config->hosts[i];
        const json_t *node = deploy_json_find(nodes, "node", host->name);
        enum node_kind kind = json_is_true(json_object_get(node, "vote_moved"))
                                  ? NODE_KIND_HSM
                                  : deploy_json_kind(node);

        if (node != NULL && kind != host->kind && node_kind_serves(kind) &&
            node_kind_serves(host->kind)) {
            host->kind = kind;
            changed = true;
        }
    }
    return changed;
}

static int look(struct survey *survey)
{
    struct deploy *deploy = survey->deploy;
    int status = deploy_survey_hosts(deploy, survey->seen);

    if (status == EXIT_DONE) {
        status = ask_cluster(deploy, survey->seen, &survey->cluster);
    }
    if (status == EXIT_DONE && survey->goal->rebuilds && adopt_roles(survey)) {
        status = deploy_survey_hosts(deploy, survey->seen);
        deploy_mark_superseded(deploy->config, survey->cluster.status, survey->seen);
    }
    if (status == EXIT_DONE && survey->goal->gateways != 0) {
        status = deploy_gateway_look(deploy, false, survey->gateways);
    }
    return status;
}

/* ---- the goal ---- */

static void mark_host(const struct deploy_goal *goal, uint64_t wanted, unsigned index,
                      struct deploy_seen *seen)
{
    seen->absent = !seen->reached || (wanted & DEPLOY_HOST(index)) == 0;
    seen->replace = goal->rebuilds && (wanted & DEPLOY_HOST(index)) != 0;
}

/* A node that answers neither on its host nor to the majority is as good as gone. */
static void mark_hung(struct survey *survey, unsigned index)
{
    struct deploy_seen *seen = &survey->seen[index];
    const json_t *node = deploy_json_find(json_object_get(survey->cluster.status, "nodes"), "node",
                                          survey->deploy->config->hosts[index].name);

    if (seen->silent && !seen->replace && json_is_false(json_object_get(node, "connected"))) {
        seen->reached = false;
        seen->absent = true;
        (void)snprintf(seen->error, sizeof seen->error,
                       "its node hangs: restart it, or rebuild it with `quadhsm deploy replace`");
    }
}

/* Without a majority, the host that is not reached may have the only good data. The command could
 * then found a second cluster, or start nodes that a recovery has left out. */
static int mark_hosts(struct survey *survey)
{
    struct deploy *deploy = survey->deploy;
    const struct deploy_goal *goal = survey->goal;
    bool has_quorum = survey->cluster.status != NULL;
    int status;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        mark_host(goal, goal->nodes, i, &survey->seen[i]);
        mark_hung(survey, i);
        deploy->absent[i] = survey->seen[i].absent && has_quorum;
    }
    for (unsigned i = 0; i < deploy->config->gateway_count; i++) {
        mark_host(goal, goal->gateways, i, &survey->gateways[i]);
    }
    status = deploy_check_reached(deploy, survey->seen);
    if (status == EXIT_UNREACHABLE && deploy_has_client(deploy)) {
        output_say(&deploy->cli->output,
                   "note: going on without a host needs a majority. Start and unlock the other "
                   "nodes. If too few are left, see `quadhsm deploy recover`");
    }
    return status;
}

/* The empty host of a removed node stays as it is, unless the command is to rebuild it. */
static void mark_removed(struct survey *survey)
{
    struct deploy *deploy = survey->deploy;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        struct deploy_seen *seen = &survey->seen[i];

        if (!seen->replace && !deploy_seen_member(seen) &&
            deploy_removed(&survey->cluster, THING_NODE, deploy->config->hosts[i].name, NULL)) {
            seen->absent = deploy->absent[i] = true;
        }
    }
}

static void note_unreached(const char *name, const struct deploy_seen *seen,
                           struct deploy_plan *plan)
{
    if (!seen->reached) {
        (void)text_join(plan->unreached, sizeof plan->unreached, "\n", "%s: %s", name, seen->error);
        (void)snprintf(plan->survives, sizeof plan->survives,
                       "hosts are missing: ask `quadhsm status` what else can be lost");
        NOTE(plan, "%s is passed over: %.*s", name, (int)strcspn(seen->error, "\n"), seen->error);
    }
}

/* Why the restart of @step must wait for the hosts that are gone, or NULL. */
static const char *find_obstacle(const struct survey *survey, const struct deploy_step *step)
{
    const struct deploy_config *config = survey->deploy->config;
    const json_t *status = survey->cluster.status;
    uint64_t planned = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        planned |= survey->seen[i].absent ? 0 : DEPLOY_HOST(i);
    }
    /* The restart waits only if a host of the file could end that wait. */
    if (config->hosts[step->index].unlock.method == CONFIG_UNLOCK_MEMBER &&
        !deploy_has_key_giver(config, status, step->index, planned) &&
        deploy_has_key_giver(config, status, step->index, ~planned)) {
        return "no other node is there to unlock it";
    }
    return deploy_restart_obstacle(survey->deploy, status, config->hosts[step->index].name);
}

static void limit_to_goal(const struct survey *survey, struct deploy_plan *plan)
{
    unsigned kept = 0, for_apply = 0;

    for (unsigned i = 0; i < plan->count; i++) {
        const struct deploy_step *step = &plan->steps[i];
        const struct deploy_step_type *type = deploy_step_type(step);
        const char *obstacle = type->restarts ? find_obstacle(survey, step) : NULL;

        if (type->place == AT_NODE && survey->seen[step->index].absent) {
            continue;
        }
        if (survey->goal->rebuilds && (type->place == AT_CLUSTER || type->only_apply)) {
            for_apply++;
        } else if (obstacle != NULL) {
            NOTE(plan, "%s keeps its configuration for now, because %s",
                 deploy_step_place(plan->config, step), obstacle);
        } else {
            plan->steps[kept++] = *step;
        }
    }
    plan->count = kept;
    if (for_apply > 0) {
        NOTE(plan, "the cluster also differs from the file in other ways, which this command "
                   "leaves: see `quadhsm deploy plan`");
    }
}

static void note_passed_over(const struct survey *survey, struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;

    for (unsigned i = 0; i < config->host_count; i++) {
        if ((survey->goal->nodes & DEPLOY_HOST(i)) != 0) {
            note_unreached(config->hosts[i].name, &survey->seen[i], plan);
        }
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        if ((survey->goal->gateways & DEPLOY_HOST(i)) != 0) {
            note_unreached(config->gateways[i].host.name, &survey->gateways[i], plan);
        }
    }
}

/* ---- planning ---- */

static int try_plan(struct deploy *deploy, const struct deploy_goal *goal,
                    struct deploy_plan *ret_plan)
{
    SCOPED(survey_close) struct survey survey = {.deploy = deploy, .goal = goal};
    int status = look(&survey);

    if (status != EXIT_DONE) {
        return status;
    }
    if (goal->rebuilds && survey.cluster.status == NULL) {
        deploy_plan_begin(deploy->config, deploy->packages.version, ret_plan);
        CONFLICT(ret_plan, "no majority of the voters answers, and replacing needs one. Start and "
                           "unlock the nodes that you have. If too few are left, run `quadhsm "
                           "deploy recover`, and if none is left, `quadhsm deploy restore`");
        return EXIT_DONE;
    }
    survey.cluster.gateways = survey.gateways;
    status = mark_hosts(&survey);
    if (status == EXIT_DONE) {
        status = deploy_gateway_client_ask(deploy, &survey.cluster);
    }
    if (status == EXIT_DONE) {
        status = deploy_controls_ask(deploy, survey.seen, &survey.cluster);
    }
    if (status == EXIT_DONE) {
        status = deploy_removed_ask(deploy, &survey.cluster);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    mark_removed(&survey);
    deploy_plan_make(deploy->config, survey.seen, &survey.cluster, deploy->packages.version,
                     deploy_has_client(deploy), ret_plan);
    limit_to_goal(&survey, ret_plan);
    note_passed_over(&survey, ret_plan);
    return EXIT_DONE;
}

int deploy_survey_check_complete(const struct deploy *deploy, const struct deploy_plan *plan)
{
    if (plan->unreached[0] == '\0') {
        return EXIT_DONE;
    }
    return deploy_fail(deploy, EXIT_UNREACHABLE, plan->unreached,
                       "not all hosts were reached: run the same command again when they are back");
}

int deploy_survey_refuse(const struct deploy *deploy, const struct deploy_plan *plan,
                         const char *what)
{
    char detail[DEPLOY_DETAIL_ROOM];
    struct text text = text_begin(detail, sizeof detail, "and more, once these are solved\n");

    for (unsigned i = 0; i < plan->conflict_count; i++) {
        text_add(&text, "%s\n", plan->conflicts[i]);
    }
    return deploy_fail(deploy, EXIT_FAILED, detail, "%s", what);
}

/* The last step of a killed run can happen between the look at its host and that at the cluster, so
 * only a conflict that is seen twice counts. */
int deploy_survey(struct deploy *deploy, const struct deploy_goal *goal,
                  struct deploy_plan *ret_plan)
{
    int status = try_plan(deploy, goal, ret_plan);

    if (status == EXIT_DONE && ret_plan->conflict_count > 0) {
        thread_sleep_us(DEPLOY_SILENT_US);
        status = try_plan(deploy, goal, ret_plan);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    deploy_controls_check_secrets(deploy, ret_plan);
    if (ret_plan->conflict_count > 0) {
        return deploy_survey_refuse(deploy, ret_plan,
                                    goal->rebuilds ? "the hosts cannot be rebuilt yet"
                                                   : "the hosts do not fit the file");
    }
    return EXIT_DONE;
}
