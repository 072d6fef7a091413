/* Describes and runs the steps that node_plan.c plans. */
#include "cli/deploy/members.h"
#include "cli/deploy/old_data.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/scripts.h"

static int set_aside(struct deploy *deploy, const struct deploy_step *step)
{
    json_t *report = NULL;
    int status = deploy_old_data_set_aside(deploy, step->index, &report);

    if (status == EXIT_DONE) {
        (void)json_array_append_new(json_object_get(deploy->result, "old_data"), report);
    }
    return status;
}

static int found(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_init(deploy, step->index);
}

static int join(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_join(deploy, step->index, step->kind != STEP_JOIN, NULL);
}

struct new_file {
    const struct deploy_edits *edits; /* with the unlock sections that the nodes have now */
    bool started;                     /* The node runs with the new file. */
};

static int reconfigure(struct deploy *deploy, unsigned index, void *data)
{
    struct new_file *file = data;
    int status = deploy_start(deploy, DEPLOY_HOST(index), DEPLOY_HOST(index), file->edits);

    file->started = status == EXIT_DONE;
    return status;
}

static bool is_cut_off(const struct deploy *deploy, unsigned index)
{
    JSON_SCOPED json_t *status = deploy_peek_cluster(deploy);
    struct deploy_seen seen;

    return deploy_look_at(deploy, index, &seen) == EXIT_DONE &&
           deploy_may_put_back(status, deploy->config->hosts[index].name, &seen);
}

/* A node that does not start, or that the others no longer reach, gets its old file back. It then
 * need not stay drained. */
static int restart(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_host *host = &deploy->config->hosts[step->index];
    struct new_file file = {.edits = deploy->plan->edits};
    int status = deploy_cycle(deploy, step->index,
                              step->kind == STEP_REKEY ? deploy_rekey : reconfigure, &file);
    struct deploy_seen seen;
    unsigned changed = 0;

    if (status != EXIT_DONE && file.started && is_cut_off(deploy, step->index) &&
        deploy_script(deploy, host, deploy_script_back, NULL, "",
                      "putting its former configuration back", NULL) == EXIT_DONE) {
        output_say(&deploy->cli->output,
                   "%s was not seen in the cluster with the new file, so its former configuration "
                   "is back: check its addresses and ports, and that a majority runs",
                   host->name);
    }
    if (status != EXIT_DONE && deploy_is_interrupted(deploy, step->index) &&
        deploy_look_at(deploy, step->index, &seen) == EXIT_DONE && seen.state[0] != '\0') {
        (void)deploy_end_cycles(deploy, &changed);
    }
    return status;
}

/* Waiting for all nodes lets the previous change of the voters end, and keeps a demotion from
 * taking a vote that the cluster needs. */
static int change_role(struct deploy *deploy, const struct deploy_step *step)
{
    bool promote = step->kind == STEP_PROMOTE;
    const char *name = deploy->config->hosts[step->index].name;
    const char *const arguments[] = {
        "node", promote ? "promote" : "demote", "--json", "--yes", "--", name, NULL};
    char doing[NODE_NAME_LENGTH_MAX + 16];
    int status = deploy_await_cluster(deploy, NULL, false, NULL);

    (void)snprintf(doing, sizeof(doing), "%s %s", promote ? "promoting" : "demoting", name);
    return status == EXIT_DONE ? deploy_command(deploy, true, arguments, doing, NULL) : status;
}

static void describe_install(const struct deploy_plan *plan, const struct deploy_step *step,
                             struct text *text)
{
    const struct deploy_choice *choice = &plan->choices[step->index];

    if (choice->count == 1) {
        text_add(text, "install %s", choice->files[0]->file);
        return;
    }
    text_add(text, "install %s%s", plan->version[0] != '\0' ? "quadhsm-node " : "the packages",
             plan->version);
}

static void describe_init(const struct deploy_plan *plan, const struct deploy_step *step,
                          struct text *text)
{
    const struct deploy_config *config = plan->config;

    (void)step;
    text_add(text, "make the cluster %s, its first client in %s/%s", config->cluster,
             config->output, config->admin);
}

static void describe_join(const struct deploy_plan *plan, const struct deploy_step *step,
                          struct text *text)
{
    const struct deploy_host *host = &plan->config->hosts[step->index];

    text_add(text, "join the cluster as %s", node_kind_name(host->kind));
}

static void describe_promote(const struct deploy_plan *plan, const struct deploy_step *step,
                             struct text *text)
{
    const struct deploy_host *host = &plan->config->hosts[step->index];

    text_add(text, "promote the %s",
             node_kind_serves(host->kind) ? "replica to an hsm node"
                                          : "spare witness, so that it votes again");
}

static void describe_rekey(const struct deploy_plan *plan, const struct deploy_step *step,
                           struct text *text)
{
    const struct deploy_host *host = &plan->config->hosts[step->index];

    text_add(text, "let %s unlock the node, restart it while it is drained",
             host->unlock.method == CONFIG_UNLOCK_MEMBER ? "the other members" : host->unlock.file);
}

const struct deploy_step_type deploy_step_set_aside = {
    .place = AT_NODE,
    .officer = true,
    .text = "stop the node, move its data aside, and look for changes that the cluster lacks",
    .run = set_aside,
};

const struct deploy_step_type deploy_step_install = {
    .place = AT_NODE,
    .describe = describe_install,
};

const struct deploy_step_type deploy_step_chaos = {
    .place = AT_NODE,
    .text = "install quadhsm-chaos",
};

const struct deploy_step_type deploy_step_start = {
    .place = AT_NODE,
    .writes_file = true,
    .text = "write /etc/quadhsm/node.yaml, start the node",
};

const struct deploy_step_type deploy_step_start_old = {
    .place = AT_NODE,
    .text = "start the node",
};

const struct deploy_step_type deploy_step_init = {
    .place = AT_NODE,
    .officer = true,
    .describe = describe_init,
    .run = found,
};

const struct deploy_step_type deploy_step_replace = {
    .place = AT_NODE,
    .officer = true,
    .text = "remove the former node for good, and join the cluster in its place",
    .run = join,
};

const struct deploy_step_type deploy_step_join = {
    .place = AT_NODE,
    .officer = true,
    .describe = describe_join,
    .run = join,
};

const struct deploy_step_type deploy_step_rejoin = {
    .place = AT_NODE,
    .officer = true,
    .text = "join the cluster again, in place of the attempt that failed",
    .run = join,
};

const struct deploy_step_type deploy_step_promote = {
    .place = AT_NODE,
    .officer = true,
    .only_apply = true,
    .describe = describe_promote,
    .run = change_role,
};

const struct deploy_step_type deploy_step_demote = {
    .place = AT_NODE,
    .officer = true,
    .only_apply = true,
    .ordered = true,
    .text = "demote the node to a replica",
    .run = change_role,
};

const struct deploy_step_type deploy_step_reconfigure = {
    .place = AT_NODE,
    .officer = true,
    .restarts = true,
    .only_apply = true,
    .ordered = true,
    .writes_file = true,
    .text = "replace /etc/quadhsm/node.yaml, restart the node while it is drained",
    .run = restart,
};

const struct deploy_step_type deploy_step_rekey = {
    .place = AT_NODE,
    .officer = true,
    .restarts = true,
    .ordered = true,
    .describe = describe_rekey,
    .run = restart,
};
