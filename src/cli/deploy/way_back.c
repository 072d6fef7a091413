/* Reads the format that the packages state, and runs the steps that keep a way back from an
 * upgrade: the backup, and the hold of the format. builds.c has their rules. */
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "base/os/folder.h"
#include "cli/cluster/format.h"
#include "cli/deploy/session.h"

/* A host reads the package, because this machine may have no package manager. */
int deploy_format_observe(struct deploy *deploy)
{
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const struct deploy_package *package = deploy->world.nodes[i].choice.node;
        SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};
        char files[DEPLOY_PACKAGE_NAME_MAX + 32u];
        uint64_t format = 0;
        struct bytes said;
        enum qh_err err;

        if (package == NULL) {
            continue;
        }
        (void)snprintf(files, sizeof files, "%s %zu", package->file, package->size);
        deploy_calls_add(&calls, &deploy->config->hosts[i], deploy_script_package_format,
                         DEPLOY_VARIABLES({"files", files}));
        deploy_calls_feed(&calls, (struct process_input){.fd = package->fd, .size = package->size});
        err = deploy_calls_run(&calls);
        if (err != QH_OK) {
            return output_fail(&deploy->cli->output, err, NULL, "reading %s", package->file);
        }
        if (calls.runs[0].status == 0) { /* Otherwise this host's disk may be full. */
            said = text_bytes(calls.runs[0].out);
            deploy->world.stated_format =
                number_take(&said, UINT16_MAX, &format) ? (unsigned)format : 0;
            break;
        }
    }
    return EXIT_DONE;
}

/* ---- the backup ---- */

/* An earlier file may be the only one that the older build can restore. */
static const char *backup_name(const struct deploy *deploy, char ret_name[NAME_MAX + 1])
{
    const char *version = deploy->packages.version;

    (void)snprintf(ret_name, NAME_MAX + 1, "before-%.200s.qhbackup", version);
    for (unsigned number = 2; folder_has(deploy->config->output, ret_name); number++) {
        (void)snprintf(ret_name, NAME_MAX + 1, "before-%.200s_%u.qhbackup", version, number);
    }
    return ret_name;
}

/* An upgrade may be what mends the cluster, so it needs the backup only if it closes the way back.
 */
static int back_up(struct deploy *deploy, const struct deploy_step *step)
{
    struct backup_made made = {.doubt = NULL};
    char name[NAME_MAX + 1];
    int status = deploy_controls_observe_kept(deploy);

    (void)step;
    if (status == EXIT_DONE && deploy->world.cluster.kept.backup_key_id.len == 0) {
        SAY(deploy, "warning: no backup is made, because the cluster has no recovery secret");
        return EXIT_DONE;
    }
    status = status == EXIT_DONE
                 ? deploy_export(deploy, deploy->config->output, backup_name(deploy, name), &made)
                 : status;
    if (status != EXIT_DONE) {
        bool needed = deploy_builds_may_move(&deploy->plan);

        SAY(deploy, needed ? "no node was changed. An upgrade that holds the format needs no backup"
                           : "warning: the upgrade goes on without a backup");
        return needed ? status : EXIT_DONE;
    }
    SAY(deploy, "done: the backup is in %s/%s. Keep it with the older packages%s%s",
        deploy->config->output, name, made.doubt != NULL ? "; " : "",
        made.doubt != NULL ? made.doubt : "");
    (void)json_object_set_new(deploy->result, "backup",
                              json_sprintf("%s/%s", deploy->config->output, name));
    return EXIT_DONE;
}

/* ---- the hold ---- */

static int hold(struct deploy *deploy, const struct deploy_step *step)
{
    MEMORY_SCOPED struct facts *view = calloc(1, sizeof *view);
    int status = view != NULL ? deploy_link_open(deploy, true)
                              : output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "starting");

    (void)step;
    status = status == EXIT_DONE ? format_ask(&deploy->link, view) : status;
    if (status == EXIT_DONE && view->format_hold_known) {
        status = format_change(&deploy->link, FORMAT_HOLD, view);
    }
    if (status == EXIT_DONE) {
        SAY(deploy, "%s",
            view->format_hold_known
                ? "done: cluster: hold the format"
                : "note: the format is not held, because the nodes' build has no holds");
    }
    return deploy_link_end(deploy, status, NULL, "holding the format");
}

static bool starts_node(const struct deploy_call *call)
{
    return call->source == deploy_script_start || call->source == deploy_script_back ||
           call->source == deploy_script_recover;
}

int deploy_format_mark_starts(struct deploy *deploy, const struct deploy_calls *calls)
{
    uint64_t hosts = 0;

    for (unsigned i = 0; i < calls->count; i++) {
        if (starts_node(&calls->all[i])) {
            hosts |= DEPLOY_HOST((unsigned)(calls->all[i].host - deploy->config->hosts));
        }
    }
    return deploy_format_mark(deploy, hosts);
}

int deploy_format_mark(struct deploy *deploy, uint64_t hosts)
{
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (DEPLOY_HAS(hosts, i) && deploy_builds_marks(&deploy->plan, i)) {
            deploy_calls_add(&calls, &deploy->config->hosts[i], deploy_script_hold, NULL);
        }
    }
    return calls.count > 0 ? deploy_scripts(deploy, &calls, "holding the format") : EXIT_DONE;
}

const struct deploy_step_type deploy_step_way_back = {AT_CLUSTER, RUNS_QUIETLY, back_up,
                                                      .text = "make a backup"};
const struct deploy_step_type deploy_step_hold = {
    AT_CLUSTER, RUNS_LOGGED_IN | RUNS_QUIETLY, hold,
    .text = "hold the format, so that an upgrade leaves a way back"};
