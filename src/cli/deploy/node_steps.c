/* Installs, starts, founds and joins nodes. node_plan.c plans these steps. */
#include <string.h>

#include "base/os/staged.h"
#include "cli/access/credentials.h"
#include "cli/cluster/commands.h"
#include "cli/cluster/join_token.h"
#include "cli/deploy/session.h"

/* ---- installing and starting ---- */

int deploy_install(struct deploy *deploy, uint64_t hosts, bool gateways)
{
    const struct deploy_config *config = deploy->config;
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};

    for (unsigned i = 0; i < (gateways ? config->gateway_count : config->host_count); i++) {
        const struct deploy_host *host = gateways ? &config->gateways[i].host : &config->hosts[i];
        const struct deploy_seen *seen =
            gateways ? &deploy->world.gateways[i] : &deploy->world.nodes[i];
        const struct deploy_choice *choice = &seen->choice;
        char files[DEPLOY_CHOICE_MAX * (DEPLOY_PACKAGE_NAME_MAX + 32u)] = "";

        if (!DEPLOY_HAS(hosts, i)) {
            continue;
        }
        if (choice->count == 0) {
            return deploy_fail(deploy, EXIT_FAILED,
                               "make it with scripts/package, and name its folder with --packages",
                               "%s: the package for this host is missing", host->name);
        }
        for (unsigned k = 0; k < choice->count; k++) { /* Names have no blanks. */
            (void)text_append(files, sizeof(files), "%s %zu ", choice->files[k]->file,
                              choice->files[k]->size);
        }
        deploy_calls_add(
            &calls, host, choice->script,
            DEPLOY_VARIABLES(
                {"files", files}, {"version", deploy->packages.version},
                {"back", deploy->goal.back || (!gateways && seen->compared > 0) ? "yes" : "no"},
                {"chaos", config->chaos ? "yes" : "no"}, {"gateway", gateways ? "yes" : "no"}));
        for (unsigned k = 0; k < choice->count; k++) {
            deploy_calls_feed(&calls, (struct process_input){.fd = choice->files[k]->fd,
                                                             .size = choice->files[k]->size});
        }
    }
    return calls.count > 0 ? deploy_scripts(deploy, &calls, "installing the packages") : EXIT_DONE;
}

static void add_start(const struct deploy *deploy, struct deploy_calls *calls,
                      const struct deploy_host *host, const struct deploy_edits *edits,
                      const char *rekey)
{
    const struct document_entry *audit =
        edits != NULL ? deploy_config_setting(host, "audit.file") : NULL;
    bool has_key = edits != NULL && node_kind_has_master_key(host->kind);
    MEMORY_SCOPED char *wanted = NULL;

    if (calls->err == QH_OK && edits != NULL) {
        calls->err = deploy_config_node(deploy->config, host, &edits->unlock, &wanted);
    }
    if (calls->err == QH_OK && edits != NULL) {
        calls->err = deploy_kept_add(&edits->kept, &wanted);
    }
    deploy_calls_add(calls, host, deploy_script_start,
                     DEPLOY_VARIABLES({"wanted", wanted != NULL ? wanted : ""},
                                      {"key", has_key ? edits->unlock.file : ""},
                                      {"audit", audit != NULL ? audit->text : ""},
                                      {"rekey", rekey}));
}

int deploy_start(struct deploy *deploy, uint64_t hosts, bool writes)
{
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (DEPLOY_HAS(hosts, i)) {
            add_start(deploy, &calls, &deploy->config->hosts[i],
                      writes ? &deploy->plan.edits[i] : NULL, "");
        }
    }
    return deploy_scripts(deploy, &calls, "starting the node");
}

int deploy_start_empty(struct deploy *deploy, unsigned index, struct deploy_unlock unlock)
{
    const struct deploy_seen *seen = &deploy->world.nodes[index];
    int status = deploy_builds_installs(&deploy->plan, index)
                     ? deploy_install(deploy, DEPLOY_HOST(index), false)
                     : EXIT_DONE;

    deploy->plan.edits[index] = seen->edits;
    deploy->plan.edits[index].unlock = unlock;
    return status == EXIT_DONE ? deploy_start(deploy, DEPLOY_HOST(index), true) : status;
}

int deploy_rekey(struct deploy *deploy, unsigned index)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};

    add_start(deploy, &calls, host, &(struct deploy_edits){.unlock = host->unlock},
              host->unlock.method == CONFIG_UNLOCK_MEMBER ? "member" : "file");
    return deploy_scripts(deploy, &calls, "changing how the node is unlocked");
}

/* quadhsm-chaos comes with the other packages. */
static int install(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_install(
        deploy,
        step->hosts &
            ~(step->kind == STEP_CHAOS ? deploy_plan_hosts(&deploy->plan, STEP_INSTALL) : 0),
        false);
}

static int start(struct deploy *deploy, const struct deploy_step *step)
{
    int status = deploy_start(deploy, step->hosts, step->kind == STEP_START);

    if (status != EXIT_DONE && deploy->plan.unasked) {
        SAY(deploy,
            "note: to go on without a survivor that does not start, name the others with --keep");
    }
    return status;
}

/* ---- the first client ---- */

static int init_cluster(struct deploy *deploy)
{
    (void)deploy_link_open(deploy, false);
    return node_init(&deploy->link, deploy->config->cluster, deploy->config->admin, deploy->folder,
                     deploy->officer.password);
}

static int enroll_admin(struct deploy *deploy)
{
    Quadhsm__ClientEnroll enroll = {.name = wire_borrow(deploy->config->admin), .admin = true};
    struct cli_request request = CLI_OP(client_enroll, &enroll);
    int status = deploy_link_open(deploy, true);

    return status == EXIT_DONE
               ? client_enroll_into(&deploy->link, &request, &enroll, deploy->folder, NULL)
               : status;
}

static int make_client(struct deploy *deploy, const struct deploy_step *step)
{
    bool founds = step->kind == STEP_INIT;

    (void)staged_make_folders(deploy->config->output);
    deploy_remove_leftover(deploy->folder);
    return deploy_at_socket(deploy, step->index, founds ? init_cluster : enroll_admin,
                            founds ? "making the cluster" : "enrolling the administrator");
}

/* ---- joining ---- */

/* A cluster with older nodes makes only tokens for any node. */
static int ask_token(struct deploy *deploy, unsigned index, struct secret **ret_token)
{
    static const char doing[] = "making a token";
    const struct deploy_host *host = &deploy->config->hosts[index];
    struct join_token_order order = {.kind = host->kind,
                                     .node = host->name,
                                     .replaces = deploy_world_node(&deploy->world, index) != NULL};
    int status = deploy_link_open(deploy, true);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return deploy_link_end(deploy, status, host->name, doing);
    }
    if (deploy->world.cluster.answered && host->kind == NODE_KIND_REPLICA &&
        !deploy_world_allows(&deploy->world, FEATURE_REPLICAS)) {
        return deploy_fail(
            deploy, EXIT_FAILED,
            "a node runs an older build: first run `quadhsm deploy upgrade FILE`" FORMATS_IF_HELD,
            "%s cannot join as a replica", host->name);
    }
    if (deploy->world.cluster.answered && !order.replaces &&
        !deploy_world_allows(&deploy->world, FEATURE_BOUND_APPROVALS)) {
        order.node = NULL;
    }
    err = join_token_ask(&deploy->link, &order, ret_token);
    if (err == QH_OK && order.replaces) {
        return deploy_link_end(deploy, members_await_removal(&deploy->link, host->name), host->name,
                               doing);
    }
    return deploy_link_end_err(deploy, err, host->name, doing);
}

int deploy_join(struct deploy *deploy, unsigned index,
                int (*prepare)(struct deploy *deploy, unsigned index))
{
    SECRET_SCOPED struct secret *token = NULL;
    int status = ask_token(deploy, index, &token);

    if (status == EXIT_DONE && prepare != NULL) {
        status = prepare(deploy, index);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return deploy_script(deploy, &deploy->config->hosts[index], deploy_script_join, NULL,
                         text_bytes((const char *)secret_view(token)), "joining the cluster", NULL);
}

static int join(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_join(deploy, step->index, NULL);
}

/* Waiting for all nodes lets the previous change of the voters end, and keeps a demotion from
 * taking a vote that the cluster needs. */
static int change_role(struct deploy *deploy, const struct deploy_step *step)
{
    const char *name = deploy->config->hosts[step->index].name;
    char doing[NODE_NAME_LENGTH_MAX + 16];
    int status = deploy_await(deploy, NODES_MAX, false);

    if (status != EXIT_DONE) {
        return status;
    }
    (void)snprintf(doing, sizeof(doing), "%s %s",
                   step->kind == STEP_PROMOTE ? "promoting" : "demoting", name);
    status = deploy_link_open(deploy, true);
    return deploy_link_end(deploy,
                           status == EXIT_DONE
                               ? placement_vote(&deploy->link, name, step->kind == STEP_PROMOTE)
                               : status,
                           NULL, doing);
}

/* ---- the steps ---- */

static void describe_install(const struct deploy_plan *plan, const struct deploy_step *step,
                             struct text *text)
{
    const struct deploy_choice *choice = &plan->world->nodes[step->index].choice;

    if (choice->count == 1) {
        text_add(text, "install %s", choice->files[0]->file);
        return;
    }
    text_add(text, "install %s%s",
             plan->world->version[0] != '\0' ? "quadhsm-node " : "the packages",
             plan->world->version);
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

static void describe_admin(const struct deploy_plan *plan, const struct deploy_step *step,
                           struct text *text)
{
    (void)step;
    text_add(text, "enroll a new administrator in %s/%s", plan->config->output,
             plan->config->admin);
}

#define JOINS (DOES_ADMIT | RUNS_LOGGED_IN)
const struct deploy_step_type deploy_step_install = {AT_NODE, DOES_INSTALL | RUNS_TOGETHER, install,
                                                     .describe = describe_install};
const struct deploy_step_type deploy_step_chaos = {AT_NODE, DOES_INSTALL | RUNS_TOGETHER, install,
                                                   .text = "install quadhsm-chaos"};
const struct deploy_step_type deploy_step_start = {
    AT_NODE, RUNS_TOGETHER | SHOWS_FILE, start,
    .text = "write /etc/quadhsm/node.yaml, start the node"};
const struct deploy_step_type deploy_step_start_old = {AT_NODE, RUNS_TOGETHER, start,
                                                       .text = "start the node"};
const struct deploy_step_type deploy_step_init = {AT_NODE, JOINS, make_client,
                                                  .describe = describe_init};
const struct deploy_step_type deploy_step_admin = {AT_NODE, RUNS_LOGGED_IN | RUNS_LAST, make_client,
                                                   .describe = describe_admin};
const struct deploy_step_type deploy_step_replace = {
    AT_NODE, JOINS, join,
    .text = "remove the former node for good, and join the cluster in its place"};
const struct deploy_step_type deploy_step_join = {AT_NODE, JOINS, join, .describe = describe_join};
const struct deploy_step_type deploy_step_rejoin = {
    AT_NODE, JOINS, join, .text = "join the cluster again, in place of the attempt that failed"};
const struct deploy_step_type deploy_step_promote = {AT_NODE, RUNS_LOGGED_IN | ONLY_APPLY,
                                                     change_role, .describe = describe_promote};
const struct deploy_step_type deploy_step_demote = {
    AT_NODE, RUNS_LOGGED_IN | RUNS_ORDERED | ONLY_APPLY, change_role,
    .text = "demote the node to a replica"};
