/* Runs plans until their goal is reached. See runner.h. */
#include "cli/deploy/runner.h"

#include <string.h>
#include <unistd.h>

#include "base/os/ssh.h"
#include "cli/deploy/approvals.h"
#include "cli/deploy/gateway_users.h"
#include "cli/deploy/removed.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/steps.h"
#include "cli/term/progress.h"

#define PASSES_MAX 64u

int deploy_runner_init(struct deploy_runner *runner)
{
    int status = deploy_approvals_time(runner->deploy, runner->goal.rebuilds, &runner->wait_s);

    return status == EXIT_DONE ? deploy_open_packages(runner->deploy) : status;
}

/* ---- the steps of one plan ---- */

static void say_step(const struct deploy *deploy, const char *state, const struct deploy_step *step)
{
    char text[DEPLOY_NOTE_ROOM];

    deploy_step_text(deploy->plan, step, text);
    output_say(&deploy->cli->output, "%s: %s: %s", state, deploy_step_place(deploy->config, step),
               text);
    (void)fflush(deploy->cli->output.out);
}

static int ask_officer(struct deploy *deploy, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (deploy_step_type(&deploy->plan->steps[i])->officer) {
            return deploy_ask_password(deploy, deploy_plan_hosts(deploy->plan, STEP_INIT) != 0);
        }
    }
    return EXIT_DONE;
}

/* Installing and starting happen on many hosts at the same time. */
static int prepare_hosts(struct deploy *deploy, unsigned count)
{
    const struct deploy_plan *plan = deploy->plan;
    uint64_t hosts[STEP_START_OLD + 1] = {0};
    int status = EXIT_DONE;

    for (unsigned i = 0; i < count; i++) {
        if (plan->steps[i].kind <= STEP_START_OLD) {
            hosts[plan->steps[i].kind] |= DEPLOY_HOST(plan->steps[i].index);
        }
    }
    if ((hosts[STEP_INSTALL] | hosts[STEP_CHAOS]) != 0) {
        struct progress *progress =
            progress_begin(&deploy->cli->output, false, "installing the packages");

        status = deploy_install(deploy, hosts[STEP_INSTALL] | hosts[STEP_CHAOS], plan->choices);
        progress_end(progress);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return deploy_start(deploy, hosts[STEP_START] | hosts[STEP_START_OLD], hosts[STEP_START],
                        plan->edits);
}

static int run_step(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_step_type *type = deploy_step_type(step);
    char text[DEPLOY_NOTE_ROOM];
    struct progress *progress;
    int status;

    if (type->run == NULL) {
        return EXIT_DONE; /* prepare_hosts() has done it */
    }
    deploy_step_text(deploy->plan, step, text);
    progress = type->prompts ? NULL : progress_begin(&deploy->cli->output, true, text);
    status = type->run(deploy, step);
    progress_end(progress);
    return status;
}

/* After a step that waits for an approval, the independent steps still run, and so open their own
 * approvals. */
static int run_steps(struct deploy_runner *runner, unsigned count)
{
    struct deploy *deploy = runner->deploy;
    uint64_t waiting[AT_GATEWAY + 1] = {0}; /* a set of hosts for each place */
    bool waits = false, may_follow = false;

    for (unsigned i = 0; i < count; i++) {
        const struct deploy_step *step = &deploy->plan->steps[i];
        const struct deploy_step_type *type = deploy_step_type(step);
        uint64_t host = type->place != AT_CLUSTER ? DEPLOY_HOST(step->index) : 0;
        int status;

        may_follow = may_follow && step->follows;
        if ((waits && type->ordered) || (waiting[type->place] & host) != 0 ||
            (step->follows && !may_follow)) {
            continue;
        }
        status = run_step(deploy, step);
        if (status == EXIT_DONE) {
            deploy_removed_remember(deploy, step);
            say_step(deploy, "done", step);
            runner->changed++;
            may_follow = true;
        } else if (status == DEPLOY_WAITS) {
            say_step(deploy, "needs an approval", step);
            waiting[type->place] |= host;
            waits = true;
        }
        if (status != EXIT_DONE && (status != DEPLOY_WAITS || type->blocks)) {
            return status;
        }
    }
    return waits ? DEPLOY_WAITS : EXIT_DONE;
}

static int run_plan(struct deploy_runner *runner, const struct deploy_plan *plan, unsigned count)
{
    struct deploy *deploy = runner->deploy;
    int status;

    deploy->plan = plan;
    (void)fflush(deploy->cli->output.out);
    status = ask_officer(deploy, count);
    if (status == EXIT_DONE) {
        status = prepare_hosts(deploy, count);
    }
    if (status == EXIT_DONE) {
        status = run_steps(runner, count);
    }
    deploy->plan = NULL;
    return status;
}

static int say_stopped(const struct deploy *deploy, int status)
{
    output_say(&deploy->cli->output,
               "stopped: fix the cause, then run the same command again. It goes on from here");
    return status;
}

int deploy_runner_steps(struct deploy_runner *runner, const struct deploy_plan *plan,
                        unsigned count)
{
    int status = run_plan(runner, plan, count);

    return status == EXIT_DONE ? status : say_stopped(runner->deploy, status);
}

static int run_approved(struct deploy_runner *runner, const struct deploy_plan *plan)
{
    struct deploy *deploy = runner->deploy;
    JSON_SCOPED json_t *refusals = json_array();
    int status;

    deploy->approvals = refusals;
    status = run_plan(runner, plan, plan->count);
    deploy->approvals = NULL;
    if (json_array_size(refusals) > 0) {
        deploy_approvals_show(deploy, refusals);
    }
    if (status != DEPLOY_WAITS) {
        return status;
    }
    status = deploy_approvals_await(deploy, refusals, runner->wait_s);
    return status == EXIT_DONE ? DEPLOY_WAITS : status;
}

int deploy_runner_approved(struct deploy_runner *runner, const struct deploy_plan *plan)
{
    int status = run_approved(runner, plan);

    return status == EXIT_DONE || status == DEPLOY_WAITS ? status
                                                         : say_stopped(runner->deploy, status);
}

/* ---- one plan after the other ---- */

/* What the passes of a command have in common. */
struct passes {
    struct deploy_plan plan; /* of the last pass */
    unsigned count;          /* of earlier passes */
    bool done;
    json_t *notes; /* that were printed */
    json_t *steps; /* of all plans, for the result */
    bool new_partitions[PARTITIONS_MAX];
};

static void passes_close(struct passes *passes)
{
    json_decref(passes->notes);
    json_decref(passes->steps);
}

/* Returns false if @list has had @item already. */
static bool add_once(json_t *list, json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), item)) {
            return false;
        }
    }
    (void)json_array_append(list, item);
    return true;
}

static void show_plan(struct deploy_runner *runner, struct passes *passes)
{
    const struct output *output = &runner->deploy->cli->output;
    const struct deploy_plan *plan = &passes->plan;
    JSON_SCOPED json_t *json = deploy_plan_json(plan);

    if (!runner->shown) {
        deploy_plan_print(plan, output);
    }
    for (unsigned i = 0; i < plan->note_count; i++) {
        if (add_once(passes->notes, json_array_get(json_object_get(json, "notes"), i)) &&
            runner->shown) {
            output_say(output, "note: %s", plan->notes[i]);
        }
    }
    for (unsigned i = 0; i < plan->count; i++) {
        (void)add_once(passes->steps, json_array_get(json_object_get(json, "steps"), i));
        if (plan->steps[i].kind == STEP_PARTITION) {
            passes->new_partitions[plan->steps[i].index] = true;
        }
    }
    runner->shown = !plan->partial;
}

static void say_old_data(const struct deploy *deploy)
{
    const json_t *reports = json_object_get(deploy->result, "old_data");

    for (size_t i = 0; i < json_array_size(reports); i++) {
        const char *line = cli_json_field_text(json_array_get(reports, i), "text");

        for (; *line != '\0'; line += strspn(line, "\n")) {
            output_say(&deploy->cli->output, "%.*s", (int)strcspn(line, "\n"), line);
            line += strcspn(line, "\n");
        }
    }
}

/* These steps come first in a plan. The operator has agreed only to those of the first one. */
static int set_aside(struct deploy_runner *runner, const struct deploy_plan *plan, bool agreed)
{
    unsigned count = 0;
    int status;

    if (!agreed) {
        return deploy_fail(runner->deploy, EXIT_FAILED, "see `quadhsm deploy status`",
                           "%s has stopped working meanwhile",
                           deploy_step_place(plan->config, &plan->steps[0]));
    }
    while (count < plan->count && plan->steps[count].kind == STEP_SET_ASIDE) {
        count++;
    }
    status = run_plan(runner, plan, count);
    say_old_data(runner->deploy);
    return status;
}

static int run_pass(struct deploy_runner *runner, struct passes *passes)
{
    struct deploy *deploy = runner->deploy;
    const struct deploy_plan *plan = &passes->plan;
    int status;

    if (deploy_plan_hosts(plan, STEP_SET_ASIDE) != 0) {
        return set_aside(runner, plan, passes->count == 0);
    }
    status = run_approved(runner, plan);
    if (status == DEPLOY_WAITS) {
        return EXIT_DONE;
    }
    if (status == EXIT_DONE && plan->partial) {
        status = deploy_await_cluster(deploy, NULL, false, NULL);
    }
    passes->done = !plan->partial || passes->count > 0;
    return status;
}

/* The first plan is made and shown already. */
static int run_passes(struct deploy_runner *runner, struct passes *passes)
{
    int status = run_pass(runner, passes);

    while (status == EXIT_DONE && !passes->done) {
        if (++passes->count == PASSES_MAX) {
            return deploy_fail(runner->deploy, EXIT_FAILED, "see `quadhsm approval list`",
                               "the steps ask for approvals again and again");
        }
        status = deploy_survey(runner->deploy, &runner->goal, &passes->plan);
        if (status == EXIT_DONE) {
            show_plan(runner, passes);
            status = run_pass(runner, passes);
        }
    }
    return status == EXIT_DONE ? deploy_end_cycles(runner->deploy, &runner->changed) : status;
}

/* ---- the result ---- */

/* The commands may be pasted, so names are quoted. */
static void say_next(const struct deploy *deploy, const struct passes *passes, const json_t *state)
{
    MEMORY_SCOPED char *client = ssh_quote(deploy->client);
    const char *const secrets[] = {deploy->config->shares.out, deploy->config->recovery.out};
    bool resealed = cli_json_field(json_object_get(state, "master_key"), "reseals") > 0;

    for (size_t i = 0; i < sizeof secrets / sizeof secrets[0]; i++) {
        if (secrets[i] != NULL && access(secrets[i], F_OK) == 0) {
            output_say(&deploy->cli->output,
                       resealed ? "next: take %s off this machine. Unless the last reseal has made "
                                  "it, it serves only for older backups"
                                : "next: hand out %s and delete it here; the cluster has no copy",
                       secrets[i]);
        }
    }
    for (unsigned i = 0; i < deploy->config->partition_count && client != NULL; i++) {
        const struct deploy_partition *partitions = deploy->config->partitions;
        MEMORY_SCOPED char *name = NULL;

        if (passes->new_partitions[i] && !partitions[i].claimable) {
            name = ssh_quote(partitions[i].name);
        }
        if (name != NULL) {
            output_say(&deploy->cli->output,
                       "next: quadhsm role init --config %s --partition %s --role po, then co",
                       client, name);
        }
    }
}

/* End each run with the health that the cluster itself reports. */
static int say_result(const struct deploy_runner *runner, const struct passes *passes)
{
    struct deploy *deploy = runner->deploy;
    struct output *output = &deploy->cli->output;
    JSON_SCOPED json_t *state = NULL;
    json_t *result;
    int status = deploy_await_cluster(deploy, NULL, runner->changed > 0, &state);

    if (status == EXIT_DONE && runner->goal.rebuilds) {
        status = deploy_gateway_users_say_left(deploy);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    result = deploy_plan_json(&passes->plan);
    (void)json_object_set(result, "steps", passes->steps);
    (void)json_object_set_new(result, "changed", json_integer((json_int_t)runner->changed));
    (void)json_object_set(result, "health", json_object_get(state, "health"));
    (void)json_object_set(result, "verdict", json_object_get(state, "verdict"));
    if (runner->goal.rebuilds) {
        (void)json_object_update(result, deploy->result);
    } else if (runner->changed == 0) {
        output_say(output, "nothing was changed: %s", deploy_plan_agreement(&passes->plan));
    }
    output_json_only(output, result);
    output_say(output, "%s  %s", deploy->config->cluster, cli_json_field_text(state, "verdict"));
    if (!runner->goal.rebuilds) {
        say_next(deploy, passes, state);
    }
    return deploy_survey_check_complete(deploy, &passes->plan);
}

int deploy_runner_finish(struct deploy_runner *runner)
{
    struct deploy *deploy = runner->deploy;
    SCOPED(passes_close) struct passes passes = {.notes = json_array(), .steps = json_array()};
    int status = deploy_survey(deploy, &runner->goal, &passes.plan);

    if (status != EXIT_DONE) {
        return say_stopped(deploy, status);
    }
    if (!runner->goal.rebuilds) {
        deploy_plan_print_head(&passes.plan, &deploy->cli->output);
    }
    show_plan(runner, &passes);
    status = runner->confirm != NULL ? runner->confirm(deploy, &passes.plan) : EXIT_DONE;
    if (status != EXIT_DONE) {
        return status;
    }
    status = run_passes(runner, &passes);
    return status == EXIT_DONE ? say_result(runner, &passes) : say_stopped(deploy, status);
}
