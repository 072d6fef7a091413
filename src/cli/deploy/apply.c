/* `quadhsm deploy plan` and `apply` make the cluster that a file describes. Each run inspects the
 * hosts first, so it continues where an earlier run stopped. */
#include "cli/deploy/deploy.h"

#include <unistd.h>

#include "base/os/ssh.h"
#include "base/os/thread.h"
#include "base/text.h"
#include "cli/deploy/controls.h"
#include "cli/deploy/gateway.h"
#include "cli/deploy/planner.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/steps.h"
#include "cli/term/progress.h"

/* ---- looking ---- */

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

static int fail_conflicts(const struct deploy *deploy, const struct deploy_plan *plan)
{
    char detail[DEPLOY_DETAIL_ROOM];
    struct text text = text_begin(detail, sizeof detail, "and more, once these are solved\n");

    for (unsigned i = 0; i < plan->conflict_count; i++) {
        text_add(&text, "%s\n", plan->conflicts[i]);
    }
    return deploy_fail(deploy, EXIT_FAILED, detail, "the hosts do not fit the file");
}

static void free_cluster(struct deploy_cluster *cluster)
{
    json_t *const all[] = {cluster->status,        cluster->partitions, cluster->clients,
                           cluster->backups,       cluster->unlocking,  cluster->approvals,
                           cluster->users,         cluster->removals,   cluster->officer_keys,
                           cluster->known_officers};

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        json_decref(all[i]);
    }
}

static void note_missing(const char *path, struct deploy_plan *plan)
{
    if (path != NULL && access(path, R_OK) != 0) {
        NOTE(plan, "%s cannot be read: put that file there before `quadhsm deploy apply`", path);
    }
}

/* No host is contacted, and all hosts are assumed to be empty. */
static void plan_offline(const struct deploy_config *config, struct deploy_plan *plan)
{
    const struct deploy_seen seen[NODES_MAX] = {{.reached = false}};
    struct deploy_config_port port;

    deploy_plan_make(config, seen, &(struct deploy_cluster){.status = NULL}, "", false, plan);
    for (unsigned i = 0; i < config->officer_count; i++) {
        note_missing(config->officers[i].key, plan);
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        for (unsigned k = 0; deploy_config_port(&config->gateways[i], k, &port); k++) {
            note_missing(port.config->certificate, plan);
            note_missing(port.config->key, plan);
            note_missing(port.config->client_authority, plan);
        }
    }
}

static int try_plan(struct deploy *deploy, struct deploy_plan *ret_plan)
{
    struct deploy_seen seen[NODES_MAX] = {{.reached = false}};
    struct deploy_seen gateways[DEPLOY_GATEWAYS_MAX];
    SCOPED(free_cluster) struct deploy_cluster cluster = {.gateways = gateways};
    struct progress *progress = progress_begin(&deploy->cli->output, true, "looking at the hosts");
    int status = deploy_look(deploy, seen);

    status = status == EXIT_DONE ? deploy_gateway_look(deploy, true, gateways) : status;
    progress_end(progress);
    if (status == EXIT_DONE) {
        status = deploy_check_reached(deploy, seen);
    }
    if (status == EXIT_DONE) {
        status = ask_cluster(deploy, seen, &cluster);
    }
    if (status == EXIT_DONE) {
        status = deploy_controls_ask(deploy, seen, &cluster);
    }
    if (status == EXIT_DONE) {
        deploy_plan_make(deploy->config, seen, &cluster, deploy->packages.version,
                         deploy_has_client(deploy), ret_plan);
    }
    return status;
}

/* The last step of a killed run can happen between the look at its host and that at the cluster, so
 * only a conflict that is seen twice counts. */
static int make_plan(struct deploy *deploy, struct deploy_plan *ret_plan)
{
    int status = try_plan(deploy, ret_plan);

    if (status == EXIT_DONE && ret_plan->conflict_count > 0) {
        thread_sleep_us(DEPLOY_SILENT_US);
        status = try_plan(deploy, ret_plan);
    }
    if (status == EXIT_DONE) {
        deploy_controls_check_secrets(deploy, ret_plan);
    }
    return status == EXIT_DONE && ret_plan->conflict_count > 0 ? fail_conflicts(deploy, ret_plan)
                                                               : status;
}

static void say_cluster(const struct deploy *deploy, const struct deploy_plan *plan)
{
    const struct deploy_config *config = deploy->config;
    unsigned replicas = deploy_config_count(config, NODE_KIND_REPLICA, NULL);
    char voters[32] = "";

    if (replicas > 0) {
        (void)snprintf(voters, sizeof(voters), ", %u with a vote", config->host_count - replicas);
    }
    output_say(&deploy->cli->output, "cluster %s: %u host%s in %u region%s%s", config->cluster,
               config->host_count, config->host_count == 1 ? "" : "s", config->region_count,
               config->region_count == 1 ? "" : "s", voters);
    output_say(&deploy->cli->output, "  %s", plan->survives);
}

static const char *agreement(const struct deploy_plan *plan)
{
    return plan->partial          ? "the cluster cannot be asked, so only its hosts were compared"
           : plan->note_count > 0 ? "everything is as the file says, except for the notes"
                                  : "everything is as the file says";
}

/* ---- plan ---- */

static int show_plan(struct deploy *deploy)
{
    struct output *output = &deploy->cli->output;
    bool offline = options_flag(&deploy->cli->options, "offline");
    struct deploy_plan plan;
    int status = offline ? EXIT_DONE : deploy_open_packages(deploy);

    if (offline) {
        plan_offline(deploy->config, &plan);
    } else if (status == EXIT_DONE) {
        status = make_plan(deploy, &plan);
    }
    if (status == EXIT_DONE && output->json) {
        output_json(output, deploy_plan_json(&plan));
    } else if (status == EXIT_DONE) {
        say_cluster(deploy, &plan);
        deploy_plan_print(&plan, output);
        if (plan.count == 0) {
            output_say(output, "nothing to do: %s", agreement(&plan));
        } else {
            output_say(output, "%u step%s; nothing was changed", plan.count,
                       plan.count == 1 ? "" : "s");
        }
    }
    return status;
}

int deploy_run_plan(struct cli *cli)
{
    return deploy_session(cli, show_plan);
}

/* ---- apply ---- */

static void say_done(const struct deploy *deploy, const struct deploy_step *step)
{
    char text[DEPLOY_NOTE_ROOM];

    deploy_step_text(deploy->plan, step, text);
    output_say(&deploy->cli->output, "done: %s: %s", deploy_step_place(deploy->config, step), text);
    (void)fflush(deploy->cli->output.out);
}

static uint64_t hosts_with(const struct deploy_plan *plan, enum deploy_step_kind kind)
{
    uint64_t hosts = 0;

    for (unsigned i = 0; i < plan->count; i++) {
        hosts |= plan->steps[i].kind == kind ? DEPLOY_HOST(plan->steps[i].index) : 0;
    }
    return hosts;
}

/* Installing and starting happen on many hosts at the same time. */
static int prepare_hosts(struct deploy *deploy, const struct deploy_plan *plan)
{
    uint64_t installed = hosts_with(plan, STEP_INSTALL) | hosts_with(plan, STEP_CHAOS);
    uint64_t written = hosts_with(plan, STEP_START);
    int status = EXIT_DONE;

    if (installed != 0) {
        struct progress *progress =
            progress_begin(&deploy->cli->output, false, "installing the packages");

        status = deploy_install(deploy, installed);
        progress_end(progress);
    }
    if (status == EXIT_DONE) {
        status =
            deploy_start(deploy, written | hosts_with(plan, STEP_START_OLD), written, plan->edits);
    }
    for (unsigned i = 0; status == EXIT_DONE && i < plan->count; i++) {
        if (plan->steps[i].kind <= STEP_START_OLD) {
            say_done(deploy, &plan->steps[i]);
        }
    }
    return status;
}

static int ask_officer(struct deploy *deploy, const struct deploy_plan *plan)
{
    bool needed = false;
    bool fresh = false;

    for (unsigned i = 0; i < plan->count; i++) {
        needed = needed || deploy_step_type(&plan->steps[i])->officer;
        fresh = fresh || plan->steps[i].kind == STEP_INIT;
    }
    return needed ? deploy_ask_password(deploy, fresh) : EXIT_DONE;
}

static int do_steps(struct deploy *deploy, const struct deploy_plan *plan)
{
    char text[DEPLOY_NOTE_ROOM];
    int status = ask_officer(deploy, plan);

    if (status == EXIT_DONE) {
        status = prepare_hosts(deploy, plan);
    }
    for (unsigned i = 0; status == EXIT_DONE && i < plan->count; i++) {
        const struct deploy_step *step = &plan->steps[i];
        struct progress *progress;

        if (step->kind <= STEP_START_OLD) {
            continue;
        }
        deploy_step_text(deploy->plan, step, text);
        progress = progress_begin(&deploy->cli->output, true, text);
        status = deploy_step_type(step)->run(deploy, step);
        progress_end(progress);
        if (status == EXIT_DONE) {
            say_done(deploy, step);
        }
    }
    return status;
}

/* The commands may be pasted, so names are quoted. */
static void say_next(const struct deploy *deploy, const struct deploy_plan *plan)
{
    MEMORY_SCOPED char *client = ssh_quote(deploy->client);
    const char *const secrets[] = {deploy->config->shares.out, deploy->config->recovery.out};

    for (size_t i = 0; i < sizeof secrets / sizeof secrets[0]; i++) {
        if (secrets[i] != NULL && access(secrets[i], F_OK) == 0) {
            output_say(&deploy->cli->output,
                       "next: hand out %s and delete it here; the cluster has no copy", secrets[i]);
        }
    }
    for (unsigned i = 0; i < plan->count && client != NULL; i++) {
        const struct deploy_step *step = &plan->steps[i];
        const struct deploy_partition *partitions = deploy->config->partitions;
        MEMORY_SCOPED char *name = NULL;

        if (step->kind == STEP_PARTITION && !partitions[step->index].claimable) {
            name = ssh_quote(partitions[step->index].name);
        }
        if (name != NULL) {
            output_say(&deploy->cli->output,
                       "next: quadhsm role init --config %s --partition %s --role po, then co",
                       client, name);
        }
    }
}

/* End each run with the health that the cluster itself reports. */
static int finish(struct deploy *deploy, const struct deploy_plan *plan, unsigned changed)
{
    struct output *output = &deploy->cli->output;
    JSON_SCOPED json_t *state = NULL;
    json_t *result;
    int status = deploy_await_cluster(deploy, NULL, changed > 0, &state);

    if (status != EXIT_DONE) {
        return status;
    }
    result = deploy_plan_json(plan);
    (void)json_object_set_new(result, "changed", json_integer((json_int_t)changed));
    (void)json_object_set(result, "health", json_object_get(state, "health"));
    (void)json_object_set(result, "verdict", json_object_get(state, "verdict"));
    output_json_only(output, result);
    if (changed == 0) {
        output_say(output, "nothing was changed: %s", agreement(plan));
    }
    output_say(output, "%s  %s", deploy->config->cluster, cli_json_field_text(state, "verdict"));
    say_next(deploy, plan);
    return EXIT_DONE;
}

static int apply_once(struct deploy *deploy, struct deploy_plan *plan)
{
    bool first = !plan->partial;
    int status = make_plan(deploy, plan);

    if (status == EXIT_DONE && first) {
        say_cluster(deploy, plan);
    }
    if (status == EXIT_DONE) {
        deploy_plan_print(plan, &deploy->cli->output);
        (void)fflush(deploy->cli->output.out);
        deploy->plan = plan;
        status = do_steps(deploy, plan);
        deploy->plan = NULL;
    }
    if (status == EXIT_DONE && plan->partial) {
        status = deploy_await_cluster(deploy, NULL, false, NULL);
    }
    return status;
}

static int apply(struct deploy *deploy)
{
    struct deploy_plan plan = {.count = 0};
    unsigned changed;
    int status = deploy_open_packages(deploy);

    if (status != EXIT_DONE) {
        return status;
    }
    status = apply_once(deploy, &plan);
    changed = plan.count;
    if (status == EXIT_DONE && plan.partial) {
        status = apply_once(deploy, &plan);
        changed += plan.count;
    }
    if (status == EXIT_DONE) {
        status = deploy_end_cycles(deploy, &changed);
    }
    if (status != EXIT_DONE) {
        output_say(&deploy->cli->output,
                   "stopped: fix the cause, then run the same command again. It goes on from here");
        return status;
    }
    return finish(deploy, &plan, changed);
}

int deploy_run_apply(struct cli *cli)
{
    return deploy_session(cli, apply);
}
