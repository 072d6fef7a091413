/* A node's turn: drain it, change and restart it, wait for it, and undrain it. The guard has let
 * the step pass on a fresh look, so all other nodes answer. */
#include <string.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "cli/cluster/commands.h"
#include "cli/deploy/session.h"

#define AGAIN_US 300000u
#define DRAIN_MS 10000u    /* how long a refused drain is retried */
#define STARTING_LOOKS 40u /* longer than MEMBER_KEY_NEAR_MS */

/* ---- drains ---- */

/* Before format 16, only the job can tell this command's drain from that of an operator. */
static int mark_drain(struct deploy *deploy, const char *name, bool drained)
{
    struct deploy_job *job = &deploy->world.job;

    if (drained == deploy_names_has(job->drained, name) ||
        (drained && deploy_world_allows(&deploy->world, FEATURE_DRAIN_IDS))) {
        return EXIT_DONE;
    }
    deploy_names_set(job->drained, name, drained);
    return deploy_job_save(deploy, (enum deploy_stage)job->stage);
}

/* The node that is asked may not know yet that the previous node serves clients again. It then
 * refuses to drain the last one, so a refusal counts only if it persists. Builds of the first
 * release cannot drain nodes. Clients then leave the node when it stops. */
static int drain(struct deploy *deploy, unsigned index)
{
    const char *name = deploy->config->hosts[index].name;
    uint64_t end_ms = clock_monotonic_ms() + DRAIN_MS;
    char doing[NODE_NAME_LENGTH_MAX + 16];
    int status = mark_drain(deploy, name, true);

    if (status != EXIT_DONE) {
        return status;
    }
    for (status = deploy_link_open(deploy, true); status == EXIT_DONE;
         status = deploy_link_open(deploy, true)) {
        status = members_drain(&deploy->link, name, deploy->world.unix_s);
        if (status == EXIT_DONE || deploy->fault.err != QH_EREFUSED ||
            clock_monotonic_ms() >= end_ms) {
            break;
        }
        thread_sleep_us(AGAIN_US);
    }
    if (status != EXIT_DONE && deploy->fault.err == QH_EUNSUPPORTED) {
        SAY(deploy, "%s is restarted without being drained, because the leader runs an older build",
            name);
        return mark_drain(deploy, name, false);
    }
    (void)snprintf(doing, sizeof(doing), "draining %s", name);
    return deploy_link_end(deploy, status, NULL, doing);
}

/* With its id, this leaves a drain alone that an operator has taken over. */
static int undrain(struct deploy *deploy, const struct deploy_step *step)
{
    const char *name = deploy->config->hosts[step->index].name;
    int status = deploy_await(deploy, NODES_MAX, false);

    if (status == EXIT_DONE && deploy_world_own_drain(&deploy->world, step->index)) {
        Quadhsm__NodeDrain undo = {.node = wire_borrow(name),
                                   .undo = true,
                                   .id = deploy_world_node(&deploy->world, step->index)->drain_id};

        status = deploy_change(deploy, CLI_OP(node_drain, &undo), "undraining the node");
    }
    return status == EXIT_DONE ? mark_drain(deploy, name, false) : status;
}

/* ---- a turn ---- */

static bool says_key_is_lost(struct deploy *deploy, const char *name)
{
    Quadhsm__ClusterStatus status = {.with_setup = true};
    struct cli_request request = CLI_OP(cluster_status, &status);
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;

    request.node = name;
    return deploy_link_open(deploy, false) == EXIT_DONE &&
           cli_try(&deploy->link, request, CLI_RESULT(CLUSTER), &answer) == QH_OK &&
           answer->cluster->setup != NULL &&
           answer->cluster->setup->unlock == QUADHSM__UNLOCK_PLACE__UNLOCK_PLACE_LOST;
}

/* A node whose key file is lost serves until it is stopped, and then never again. Only the node
 * knows whether a file has the right key, but one of an older build does not say it. */
int deploy_check_restart(struct deploy *deploy, unsigned index, bool keeps)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    const struct deploy_seen *seen = &deploy->world.nodes[index];
    bool guess = seen->edits.config == SEEN_CONFIG_NONE && node_kind_has_master_key(host->kind);
    MEMORY_SCOPED char *missing = NULL;
    int status = EXIT_DONE;

    if (deploy_seen_answers(seen)) {
        status = deploy_script(
            deploy, host, deploy_script_missing_key,
            DEPLOY_VARIABLES({"name", host->name}, {"keep", keeps ? "yes" : "no"},
                             {"key", guess ? host->unlock.file : seen->edits.unlock.file}),
            DEPLOY_NO_INPUT, "checking that the node would start again", &missing);
    }
    if (missing == NULL || (missing[0] == '\0' && !(deploy->world.cluster.quorum &&
                                                    says_key_is_lost(deploy, host->name)))) {
        return status;
    }
    return deploy_fail(deploy, EXIT_FAILED,
                       "it would not start again. Put the file back, or mount its disk. If it is "
                       "lost, make a backup while the node runs, and see `quadhsm doctor`",
                       "%s is not restarted, because %s is missing or was changed", host->name,
                       missing[0] != '\0' ? missing : "its key file");
}

int deploy_turn(struct deploy *deploy, const struct deploy_step *step,
                int (*change)(struct deploy *deploy, const struct deploy_step *step))
{
    const struct facts_node *node = deploy_world_node(&deploy->world, step->index);
    bool needed = deploy_world_needs(&deploy->world, step->index);
    bool drains = needed && node != NULL && node_kind_serves(node->kind) &&
                  node->state == FACTS_READY && !node->drained &&
                  deploy_world_others_serve(&deploy->world, step->index);
    /* A rekey restarts the node only after it has sealed it for a key that is there. */
    int status = step->kind != STEP_REKEY
                     ? deploy_check_restart(deploy, step->index, step->kind != STEP_RECONFIGURE)
                     : EXIT_DONE;

    deploy->plan.absent &= ~DEPLOY_HOST(step->index);
    if (status == EXIT_DONE && node != NULL && !node->drained) {
        status = drains ? drain(deploy, step->index) : mark_drain(deploy, node->name, false);
    }
    status = status == EXIT_DONE ? change(deploy, step) : status;
    if (status != EXIT_DONE || !needed) {
        return status; /* The next turn or the end of the command waits for this node. */
    }
    status = deploy_await(deploy, NODES_MAX, false);
    if (status == EXIT_DONE) {
        thread_sleep_us(DEPLOY_SILENT_US); /* A node that nobody reaches still dials out. */
        status = undrain(deploy, step);
    }
    return status;
}

/* ---- new configurations ---- */

static int write_file(struct deploy *deploy, const struct deploy_step *step)
{
    int status = step->kind == STEP_REKEY ? deploy_rekey(deploy, step->index)
                                          : deploy_start(deploy, DEPLOY_HOST(step->index), true);

    deploy->has_new_file = status == EXIT_DONE && step->kind == STEP_RECONFIGURE;
    return status;
}

/* A node that does not start, or that the others no longer reach, gets its old file back. It then
 * need not stay drained. */
static int reconfigure(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_host *host = &deploy->config->hosts[step->index];
    const struct deploy_seen *seen = &deploy->world.nodes[step->index];
    bool would_lock;
    int status;

    deploy->has_new_file = false;
    status = deploy_turn(deploy, step, write_file);
    if (status == EXIT_DONE ||
        deploy_observe_nodes(deploy, DEPLOY_HOST(step->index)) != EXIT_DONE) {
        return status;
    }
    deploy_observe_cluster(deploy);
    would_lock = seen->edits.unlock.method == CONFIG_UNLOCK_MEMBER && deploy_seen_unlocked(seen) &&
                 !deploy_world_others_serve(&deploy->world, step->index);
    if (deploy->has_new_file && deploy_seen_reached(seen) && !would_lock &&
        !deploy_takes_part(deploy_world_node(&deploy->world, step->index)) &&
        deploy_script(deploy, host, deploy_script_back, NULL, DEPLOY_NO_INPUT,
                      "putting its former configuration back", NULL) == EXIT_DONE) {
        SAY(deploy,
            "%s was not seen in the cluster with the new file, so its former configuration is "
            "back: check its addresses and ports, and that a majority runs",
            host->name);
        (void)deploy_observe_nodes(deploy, DEPLOY_HOST(step->index));
        deploy_observe_cluster(deploy);
    }
    if (deploy_seen_answers(seen) &&
        (deploy->has_new_file || deploy_world_own_drain(&deploy->world, step->index))) {
        (void)undrain(deploy, step);
    }
    return status;
}

static void describe_rekey(const struct deploy_plan *plan, const struct deploy_step *step,
                           struct text *text)
{
    const struct deploy_host *host = &plan->config->hosts[step->index];

    text_add(text, "let %s unlock the node, restart it while it is drained",
             host->unlock.method == CONFIG_UNLOCK_MEMBER ? "the other members" : host->unlock.file);
}

/* ---- restarts and upgrades ---- */

/* A package that is only half installed has no version. */
static bool has_version(const struct deploy_seen *seen)
{
    return seen->compared == 0 && seen->version[0] != '\0';
}

/* A host does not show whether it has had its restart. */
static int mark_done(struct deploy *deploy, const struct deploy_step *step)
{
    deploy_names_set(deploy->world.job.done, deploy_step_place(deploy->config, step), true);
    return deploy_job_save(deploy, STAGE_BEGUN);
}

static int restart(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_seen *seen = &deploy->world.nodes[step->index];
    const char *name = deploy->config->hosts[step->index].name;
    int status =
        step->parts != 0 ? deploy_format_mark(deploy, DEPLOY_HOST(step->index)) : EXIT_DONE;

    if (status == EXIT_DONE && step->parts != 0) {
        status = deploy_install(deploy, DEPLOY_HOST(step->index), false);
    }
    status = status == EXIT_DONE ? deploy_start(deploy, DEPLOY_HOST(step->index), false) : status;
    /* A node that asks the others for its key is starting, until it finds that it stays locked. */
    for (unsigned i = 0; status == EXIT_DONE && i < STARTING_LOOKS; i++) {
        status = deploy_observe_nodes(deploy, DEPLOY_HOST(step->index));
        if (seen->state != HOST_STARTING) {
            break;
        }
        thread_sleep_us(AGAIN_US);
    }
    if (status == EXIT_DONE && seen->state == HOST_LOCKED) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "run `quadhsm node unlock` on this host, then this command again",
                           "%s is locked after its restart", name);
    }
    if (status == EXIT_DONE && step->kind == STEP_UPGRADE &&
        (!has_version(seen) || seen->former_build)) {
        return deploy_fail(deploy, EXIT_FAILED, "look at `journalctl -u quadhsmd` on this host",
                           "%s does not run %s after its restart", name, deploy->packages.version);
    }
    return status == EXIT_DONE && step->kind == STEP_RESTART ? mark_done(deploy, step) : status;
}

static int restart_gateway(struct deploy *deploy, const struct deploy_step *step)
{
    int status = step->kind == STEP_GATEWAY_UPGRADE
                     ? deploy_install(deploy, DEPLOY_HOST(step->index), true)
                     : EXIT_DONE;

    /* The package restarts a gateway, but ignores a failure of that. */
    status =
        status == EXIT_DONE ? deploy_gateway_start(deploy, step->index, GATEWAY_RESTART) : status;
    return status == EXIT_DONE && step->kind == STEP_GATEWAY_RESTART ? mark_done(deploy, step)
                                                                     : status;
}

static int take_turn(struct deploy *deploy, const struct deploy_step *step)
{
    bool at_node = deploy_step_type(step)->place == AT_NODE,
         upgrades = deploy->goal.kind == DEPLOY_UPGRADE;
    const char *name = deploy_step_place(deploy->config, step);
    int status = at_node ? deploy_turn(deploy, step, restart) : restart_gateway(deploy, step);

    if (status == EXIT_DONE) {
        SAY(deploy, "done: %s%s%s", name, upgrades ? " runs " : ": restarted",
            deploy->packages.version);
    } else if (at_node) {
        deploy_observe_cluster(deploy);
        SAY(deploy, "stopped at %s%s%s%s%s", name,
            deploy_world_own_drain(&deploy->world, step->index) ? ", which stays drained" : "",
            upgrades ? ". To go back: quadhsm deploy upgrade " : "",
            upgrades ? deploy->goal.file : "",
            upgrades ? " --back DIR, with the folder of the previous packages" : "");
    }
    return status;
}

const struct deploy_step_type deploy_step_undrain = {AT_NODE, RUNS_LOGGED_IN, undrain,
                                                     .text = "serves clients again"};
const struct deploy_step_type deploy_step_reconfigure = {
    AT_NODE, DEPLOY_TURN | ONLY_APPLY | SHOWS_FILE, reconfigure,
    .text = "replace /etc/quadhsm/node.yaml, restart the node while it is drained"};
const struct deploy_step_type deploy_step_rekey = {AT_NODE, DEPLOY_TURN, reconfigure,
                                                   .describe = describe_rekey};
const struct deploy_step_type deploy_step_restart = {AT_NODE, DEPLOY_TURN | RUNS_QUIETLY, take_turn,
                                                     .text = "restart the node"};
const struct deploy_step_type deploy_step_upgrade = {
    AT_NODE, DEPLOY_TURN | DOES_INSTALL | RUNS_QUIETLY, take_turn, .text = "upgrade the node"};
const struct deploy_step_type deploy_step_gateway_restart = {AT_GATEWAY, RUNS_QUIETLY, take_turn,
                                                             .text = "restart the gateway"};
const struct deploy_step_type deploy_step_gateway_upgrade = {
    AT_GATEWAY, DOES_INSTALL | RUNS_FRESH | RUNS_QUIETLY, take_turn, .text = "upgrade the gateway"};
