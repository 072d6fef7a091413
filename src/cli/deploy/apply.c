/* `quadhsm deploy plan` and `apply` make the cluster that a file describes. Each run inspects the
 * hosts first, so it continues where an earlier run stopped. */
#include "cli/deploy/apply.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/core/outfile.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/ssh.h"
#include "cli/term/progress.h"
#include "base/os/ssh.h"

/* ---- looking ---- */

int deploy_open_packages(const struct deploy *deploy, const char *folder, bool back,
                         struct deploy_packages *ret_packages)
{
    char error[DEPLOY_PACKAGES_ERROR_ROOM];
    enum qh_err err;

    *ret_packages = (struct deploy_packages){.count = 0};
    if (folder == NULL) {
        return EXIT_DONE;
    }
    err = deploy_packages_open(folder, ret_packages, error);
    /* An older build has quadhsm-chaos in the package quadhsm, so --back does not need the file. */
    if (err == QH_OK && deploy->config->chaos && !back &&
        !deploy_packages_has(ret_packages, "quadhsm-chaos")) {
        err = QH_ECONFIG;
        (void)snprintf(error, sizeof(error),
                       "%.300s lacks the package quadhsm-chaos; make it with scripts/package, or "
                       "remove chaos: from the file",
                       folder);
    }
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&deploy->cli->output, err, error, "opening the packages");
}

static void cluster_free(struct deploy_cluster *cluster)
{
    json_decref(cluster->status);
    json_decref(cluster->partitions);
    json_decref(cluster->clients);
    *cluster = (struct deploy_cluster){.status = NULL};
}

/* Ask the cluster for its state, partitions and clients, if one of its nodes is ready. */
static int ask_cluster(struct deploy *deploy, const struct deploy_seen *seen,
                       struct deploy_cluster *ret_cluster)
{
    static const char *const partitions[] = {"partition", "list", "--json", NULL};
    static const char *const clients[] = {"client", "list", "--json", NULL};
    bool runs = false;
    int status;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        runs = runs || (deploy_seen_member(&seen[i]) && strcmp(seen[i].state, "ready") == 0);
    }
    if (!runs || !deploy_has_client(deploy)) {
        return EXIT_DONE;
    }
    status = deploy_ask_cluster(deploy, &ret_cluster->status);
    if (status == EXIT_DONE) {
        status = deploy_command(deploy, false, partitions, "listing the partitions",
                                &ret_cluster->partitions);
    }
    if (status == EXIT_DONE) {
        status =
            deploy_command(deploy, false, clients, "listing the clients", &ret_cluster->clients);
    }
    return status;
}

static int fail_conflicts(const struct deploy *deploy, const struct deploy_plan *plan)
{
    char detail[DEPLOY_DETAIL_ROOM] = "";
    size_t at = 0;

    for (unsigned i = 0; i < plan->conflict_count && at < sizeof(detail); i++) {
        at += (size_t)snprintf(detail + at, sizeof(detail) - at, "%s\n", plan->conflicts[i]);
    }
    return deploy_fail(deploy, EXIT_FAILED, detail, "the hosts do not fit the file");
}

/* With @offline, no host is contacted and all hosts are assumed to be empty. */
static int make_plan(struct deploy *deploy, const struct deploy_packages *packages, bool offline,
                     struct deploy_plan *ret_plan)
{
    struct deploy_seen *seen = calloc(NODES_MAX, sizeof(*seen));
    struct deploy_cluster cluster = {.status = NULL};
    struct progress *progress;
    int status = EXIT_DONE;

    if (seen == NULL) {
        return output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "looking at the hosts");
    }
    if (!offline) {
        progress = progress_begin(&deploy->cli->output, true, "looking at the hosts");
        status = deploy_look(deploy, packages, seen);
        progress_end(progress);
        if (status == EXIT_DONE) {
            status = deploy_check_reached(deploy, seen);
        }
        if (status == EXIT_DONE) {
            status = ask_cluster(deploy, seen, &cluster);
        }
    }
    if (status == EXIT_DONE) {
        deploy_plan_make(deploy->config, seen, &cluster, packages->version,
                         !offline && deploy_has_client(deploy), ret_plan);
        if (ret_plan->conflict_count > 0 && !offline) {
            status = fail_conflicts(deploy, ret_plan);
        }
    }
    cluster_free(&cluster);
    free(seen);
    return status;
}

static void say_cluster(const struct deploy *deploy)
{
    const struct deploy_config *config = deploy->config;
    char survives[DEPLOY_SURVIVES_ROOM];

    deploy_config_survives(config, survives);
    output_say(&deploy->cli->output, "cluster %s: %u host%s in %u region%s", config->cluster,
               config->host_count, config->host_count == 1 ? "" : "s", config->region_count,
               config->region_count == 1 ? "" : "s");
    output_say(&deploy->cli->output, "  %s", survives);
}

/* ---- plan ---- */

static const char *packages_folder(const struct deploy *deploy)
{
    const char *folder = options_text(&deploy->cli->options, "packages");

    return folder != NULL ? folder : deploy->config->packages;
}

static int show_plan(struct deploy *deploy, bool offline)
{
    struct output *output = &deploy->cli->output;
    struct deploy_packages packages = {.count = 0};
    struct deploy_plan *plan = calloc(1, sizeof(*plan));
    int status = plan == NULL ? output_fail(output, QH_ENOMEM, NULL, "planning")
                 : offline
                     ? EXIT_DONE
                     : deploy_open_packages(deploy, packages_folder(deploy), false, &packages);

    if (status == EXIT_DONE) {
        status = make_plan(deploy, &packages, offline, plan);
    }
    if (status == EXIT_DONE && output->json) {
        output_json(output, deploy_plan_json(deploy->config, plan, packages.version));
    } else if (status == EXIT_DONE) {
        say_cluster(deploy);
        deploy_plan_print(deploy->config, plan, packages.version, output);
        if (plan->count == 0) {
            output_say(output, "nothing to do: everything is as the file says");
        } else {
            output_say(output, "%u step%s; nothing was changed", plan->count,
                       plan->count == 1 ? "" : "s");
        }
    }
    deploy_packages_close(&packages);
    free(plan);
    return status;
}

int deploy_run_plan(struct cli *cli)
{
    struct deploy deploy;
    int status = deploy_open(cli, &deploy);

    if (status == EXIT_DONE) {
        status = show_plan(&deploy, options_flag(&cli->options, "offline"));
    }
    deploy_close(&deploy);
    return status;
}

/* ---- apply ---- */

struct apply {
    struct deploy *deploy;
    const struct deploy_packages *packages;
    const struct deploy_plan *plan;
};

static void say_done(const struct apply *apply, const struct deploy_step *step)
{
    char text[DEPLOY_NOTE_ROOM];

    deploy_step_text(apply->deploy->config, step, apply->packages->version, text);
    output_say(&apply->deploy->cli->output, "done: %s: %s",
               deploy_step_place(apply->deploy->config, step), text);
    (void)fflush(apply->deploy->cli->output.out);
}

/* Mark the hosts that have a step of this kind. Returns false if there are none. */
static bool choose(const struct apply *apply, enum deploy_step_kind kind, bool chosen[NODES_MAX])
{
    bool any = false;

    for (unsigned i = 0; i < apply->plan->count; i++) {
        if (apply->plan->steps[i].kind == kind) {
            chosen[apply->plan->steps[i].index] = true;
            any = true;
        }
    }
    return any;
}

/* Installing and starting happen on all hosts at the same time. */
static int prepare_hosts(const struct apply *apply)
{
    bool installed[NODES_MAX] = {false};
    bool configured[NODES_MAX] = {false};
    bool started[NODES_MAX] = {false};
    bool chaos = choose(apply, STEP_CHAOS, installed);
    struct progress *progress;
    int status = EXIT_DONE;

    if (choose(apply, STEP_INSTALL, installed) || chaos) {
        progress = progress_begin(&apply->deploy->cli->output, false, "installing the packages");
        status = deploy_install(apply->deploy, apply->packages, false, installed);
        progress_end(progress);
    }
    (void)choose(apply, STEP_START, configured);
    (void)choose(apply, STEP_START_OLD, started);
    (void)choose(apply, STEP_START, started);
    if (status == EXIT_DONE) {
        status = deploy_start(apply->deploy, started, configured);
    }
    for (unsigned i = 0; status == EXIT_DONE && i < apply->plan->count; i++) {
        if (apply->plan->steps[i].kind <= STEP_START_OLD) {
            say_done(apply, &apply->plan->steps[i]);
        }
    }
    return status;
}

static int reconfigure(struct deploy *deploy, unsigned index, void *data)
{
    bool chosen[NODES_MAX] = {false};

    (void)data;
    chosen[index] = true;
    return deploy_start(deploy, chosen, chosen);
}

static int make_partition(struct deploy *deploy, unsigned index, bool change)
{
    static const char *const exports[] = {"wrapped", "never", "clear"};
    const struct deploy_partition *partition = &deploy->config->partitions[index];
    char staleness[32] = "none";
    const char *arguments[12] = {"partition", change ? "policy" : "create", "--json",
                                 "--export",  exports[partition->export],   "--max-staleness",
                                 staleness};
    unsigned count = 7;

    if (partition->max_staleness_s > 0) {
        (void)snprintf(staleness, sizeof(staleness), "%us", partition->max_staleness_s);
    }
    if (partition->claimable && !change) {
        arguments[count++] = "--claimable";
    }
    arguments[count++] = "--";
    arguments[count] = partition->name;
    return deploy_command(deploy, true, arguments,
                          change ? "changing the partition" : "making the partition", NULL);
}

#define ENROLL_ARGUMENTS (2 * PARTITIONS_MAX + 10)
_Static_assert(ENROLL_ARGUMENTS + 11 <= ARGUMENTS_COUNT_MAX, "a client of all partitions fits");

static int enroll(struct deploy *deploy, unsigned index)
{
    const struct deploy_client *client = &deploy->config->clients[index];
    const char *arguments[ENROLL_ARGUMENTS] = {"client", "enroll", "--json", "--out"};
    unsigned count = 4;
    char *folder;
    int status;

    if (asprintf(&folder, "%s/%s", deploy->config->output, client->name) < 0) {
        return output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "enrolling %s", client->name);
    }
    arguments[count++] = folder;
    if (client->admin) {
        arguments[count++] = "--admin";
    }
    for (unsigned i = 0; i < client->partition_count; i++) {
        arguments[count++] = "--partition";
        arguments[count++] = deploy->config->partitions[client->partitions[i]].name;
    }
    arguments[count++] = "--";
    arguments[count] = client->name;
    deploy_remove_leftover(folder);
    status = deploy_command(deploy, true, arguments, "enrolling the client", NULL);
    free(folder);
    return status;
}

static int do_step(const struct apply *apply, const struct deploy_step *step)
{
    struct deploy *deploy = apply->deploy;

    switch (step->kind) {
    case STEP_INSTALL:
    case STEP_CHAOS:
    case STEP_START:
    case STEP_START_OLD:
        return EXIT_DONE; /* prepare_hosts() has done it */
    case STEP_INIT:
        (void)outfile_make_folder(deploy->config->output);
        return deploy_init(deploy, step->index);
    case STEP_JOIN:
        return deploy_join(deploy, step->index);
    case STEP_RECONFIGURE:
        return deploy_cycle(deploy, step->index, reconfigure, NULL);
    case STEP_PARTITION:
    case STEP_POLICY:
        return make_partition(deploy, step->index, step->kind == STEP_POLICY);
    case STEP_CLIENT:
        return enroll(deploy, step->index);
    }
    return EXIT_FAILED;
}

/* Only steps after the start of the nodes need the officer. */
static int ask_officer(const struct apply *apply)
{
    bool needed = false;
    bool fresh = false;

    for (unsigned i = 0; i < apply->plan->count; i++) {
        needed = needed || apply->plan->steps[i].kind >= STEP_INIT;
        fresh = fresh || apply->plan->steps[i].kind == STEP_INIT;
    }
    return needed ? deploy_ask_password(apply->deploy, fresh) : EXIT_DONE;
}

static int do_steps(const struct apply *apply)
{
    char text[DEPLOY_NOTE_ROOM];
    int status = ask_officer(apply);

    if (status == EXIT_DONE) {
        status = prepare_hosts(apply);
    }
    for (unsigned i = 0; status == EXIT_DONE && i < apply->plan->count; i++) {
        const struct deploy_step *step = &apply->plan->steps[i];
        struct progress *progress;

        if (step->kind <= STEP_START_OLD) {
            continue;
        }
        deploy_step_text(apply->deploy->config, step, apply->packages->version, text);
        progress = progress_begin(&apply->deploy->cli->output, true, text);
        status = do_step(apply, step);
        progress_end(progress);
        if (status == EXIT_DONE) {
            say_done(apply, step);
        }
    }
    return status;
}

/* The commands may be pasted, so names are quoted. */
static void say_next(const struct deploy *deploy, const struct deploy_plan *plan)
{
    char *client = ssh_quote(deploy->client);

    for (unsigned i = 0; i < plan->count && client != NULL; i++) {
        const struct deploy_step *step = &plan->steps[i];
        const struct deploy_partition *partition = &deploy->config->partitions[step->index];
        char *name = NULL;

        if (step->kind == STEP_PARTITION && !partition->claimable) {
            name = ssh_quote(partition->name);
        }
        if (name != NULL) {
            output_say(&deploy->cli->output,
                       "next: quadhsm role init --config %s --partition %s --role po, then co",
                       client, name);
        }
        free(name);
    }
    free(client);
}

/* End each run with the health that the cluster itself reports. */
static int finish(struct deploy *deploy, const struct deploy_plan *plan, const char *version,
                  unsigned changed)
{
    struct output *output = &deploy->cli->output;
    json_t *state = NULL;
    json_t *result;
    int status = deploy_await_cluster(deploy, NULL, changed > 0, &state);

    if (status != EXIT_DONE) {
        return status;
    }
    result = deploy_plan_json(deploy->config, plan, version);
    (void)json_object_set_new(result, "changed", json_integer((json_int_t)changed));
    (void)json_object_set(result, "health", json_object_get(state, "health"));
    (void)json_object_set(result, "verdict", json_object_get(state, "verdict"));
    output_json_only(output, result);
    if (changed == 0) {
        output_say(output, "nothing was changed: everything is as the file says");
    }
    output_say(output, "%s  %s", deploy->config->cluster, deploy_json_text(state, "verdict"));
    say_next(deploy, plan);
    json_decref(state);
    return EXIT_DONE;
}

static int apply_once(struct deploy *deploy, const struct deploy_packages *packages,
                      struct deploy_plan *plan)
{
    const struct apply work = {deploy, packages, plan};
    int status = make_plan(deploy, packages, false, plan);

    if (status == EXIT_DONE) {
        deploy_plan_print(deploy->config, plan, packages->version, &deploy->cli->output);
        (void)fflush(deploy->cli->output.out);
        status = do_steps(&work);
    }
    if (status == EXIT_DONE && plan->partial) {
        status = deploy_await_cluster(deploy, NULL, false, NULL);
    }
    return status;
}

static int apply(struct deploy *deploy, const struct deploy_packages *packages,
                 struct deploy_plan *plan)
{
    unsigned changed;
    int status;

    say_cluster(deploy);
    status = apply_once(deploy, packages, plan);
    changed = plan->count;
    if (status == EXIT_DONE && plan->partial) {
        status = apply_once(deploy, packages, plan);
        changed += plan->count;
    }
    if (status == EXIT_DONE) {
        status = deploy_end_cycles(deploy, &changed);
    }
    if (status != EXIT_DONE) {
        output_say(&deploy->cli->output,
                   "stopped: fix the cause, then run the same command again. It goes on from here");
        return status;
    }
    return finish(deploy, plan, packages->version, changed);
}

int deploy_run_apply(struct cli *cli)
{
    struct deploy deploy;
    struct deploy_packages packages = {.count = 0};
    struct deploy_plan *plan = calloc(1, sizeof(*plan));
    int status = deploy_open(cli, &deploy);

    if (plan == NULL) {
        status = output_fail(&cli->output, QH_ENOMEM, NULL, "planning");
    }
    if (status == EXIT_DONE) {
        status = deploy_open_packages(&deploy, packages_folder(&deploy), false, &packages);
    }
    if (status == EXIT_DONE) {
        status = apply(&deploy, &packages, plan);
    }
    deploy_packages_close(&packages);
    free(plan);
    deploy_close(&deploy);
    return status;
}
