/* Restores the resealed backup, and moves all nodes to it. See new_cluster.h. */
#include "cli/resealing/new_cluster.h"

#include <errno.h>
#include <string.h>

#include "base/os/file.h"
#include "base/os/thread.h"
#include "cli/deploy/endpoints.h"
#include "cli/deploy/gateway.h"
#include "cli/deploy/members.h"
#include "cli/deploy/node_plan.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/scripts.h"
#include "cli/resealing/hosts.h"
#include "cli/term/password.h"
#include "config/client_config.h"

#define LEARN_US 3000000u /* Clients learn of a new node with their next ping. */

/* ---- the first node ---- */

/* The backup and its secret are read from the disk before the wipe, in each run. */
static int restore(struct deploy *deploy, const struct deploy_step *step)
{
    struct resealing *resealing = deploy->command;
    struct deploy_unlock unlock =
        deploy_node_plan_first_unlock(&deploy->config->hosts[step->index]);
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    SECRET_SCOPED struct secret *secret = NULL;
    char folder[PATH_MAX], path[PATH_MAX];
    int status = reseal_folder_read_secret(
        deploy->cli, resealing_path(resealing, RESEALING_NEW, folder), &secret);

    if (status == EXIT_DONE) {
        status = resealing_load(
            resealing, resealing_path(resealing, RESEALING_NEW "/" RESEAL_FOLDER_BACKUP, path),
            secret, &input);
    }
    if (status == EXIT_DONE) {
        status = resealing_wipe(resealing, step->index);
    }
    if (status == EXIT_DONE) {
        status = resealing_start(resealing, step->index, &unlock);
    }
    if (status == EXIT_DONE) {
        status = deploy_restore(deploy, step->index, &input, NULL);
    }
    if (status == EXIT_DONE) {
        status = resealing_journal_save(deploy, &resealing->journal, RESEALING_RESTORED);
        thread_sleep_us(LEARN_US);
    }
    return status;
}

static const struct deploy_step_type step_restore = {
    .place = AT_NODE,
    .text = "wipe the node, and restore the resealed backup. The applications move here",
    .run = restore,
};

/* Clients find the new cluster at once only at a member's address. The best host is one that an
 * interrupted run has wiped, and the next best has shown that it works. 0: it cannot be taken. */
static unsigned rank_first(const struct resealing *resealing, unsigned index)
{
    const struct deploy_host *host = &resealing->deploy->config->hosts[index];
    const struct deploy_seen *seen = &resealing->seen[index];

    if ((resealing->hosts.reached & DEPLOY_HOST(index)) == 0 || !node_kind_may_lead(host->kind) ||
        resealing_wipe_obstacle(resealing, index) != NULL) {
        return 0;
    }
    if ((resealing->hosts.serving & DEPLOY_HOST(index)) != 0) {
        return seen->leading ? 3 : 4;
    }
    if (deploy_seen_member(seen)) {
        return 1;
    }
    return resealing_node(resealing, host->name) != NULL ? 5 : 2;
}

void resealing_plan_restore(struct resealing *resealing)
{
    unsigned first = 0;

    for (unsigned i = 1; i < resealing->deploy->config->host_count; i++) {
        first = rank_first(resealing, i) >= rank_first(resealing, first) ? i : first;
    }
    if (rank_first(resealing, first) == 0) {
        CONFLICT(&resealing->plan, "no hsm host can take the resealed backup, and the last serving "
                                   "node is never wiped: add a new host to the file");
        return;
    }
    resealing_add(resealing, &step_restore, first);
    resealing->hosts.resealed |= DEPLOY_HOST(first);
}

/* ---- the operator ---- */

/* Give the client @yaml of this machine the new authority in place of the old one. */
static int replace_authority(const struct resealing *resealing, const char *yaml)
{
    const struct deploy *deploy = resealing->deploy;
    MEMORY_SCOPED char *authority = NULL;
    MEMORY_SCOPED char *error = NULL;
    struct client_config *config = NULL;
    char path[PATH_MAX];
    int status = deploy_gateway_read_text(
        deploy, resealing_path(resealing, RESEALING_AUTHORITY, path), &authority);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = client_config_load(yaml, &config, &error);
    if (err == QH_OK) {
        err = file_rewrite(config->ca, text_bytes(authority));
    }
    if (err != QH_OK) {
        status = output_fail(&deploy->cli->output, err, error != NULL ? error : strerror(errno),
                             "replacing the authority of %s", yaml);
    }
    client_config_free(config);
    return status;
}

static bool is_refused(const struct deploy *deploy)
{
    static const char *const arguments[] = {"user", "list", "--json", NULL};
    SCOPED(process_run_close) struct process_run job = {.out = NULL};

    return deploy_command_run(deploy, true, arguments, &job) == QH_OK &&
           deploy_job_has_error(&job, QH_EPIN);
}

/* If the owner has taken the file away, or has changed the password since, the command asks as
 * usual. */
static int take_password(const struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    char path[PATH_MAX], detail[PASSWORD_DETAIL_ROOM];
    const struct password_ask ask = {
        .file = resealing_path(resealing, RESEALING_NEW "/" RESEAL_FOLDER_PASSWORD, path),
        .option = "password-file",
        .prompt = "new password of the security officer"};
    enum qh_err err;

    if (deploy_has_user(deploy) || !file_exists(path)) {
        return EXIT_DONE;
    }
    secret_free(deploy->password);
    deploy->password = NULL;
    err = password_get(&ask, &deploy->password, detail);
    deploy->asked = true;
    if (err == QH_OK && is_refused(deploy)) {
        secret_cleanup(&deploy->password);
        deploy->asked = false;
    }
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&deploy->cli->output, err, detail, "reading %s", path);
}

static int start_stopped(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    uint64_t stopped = 0;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        deploy->absent[i] = (resealing->hosts.resealed & DEPLOY_HOST(i)) == 0;
        stopped |= !deploy->absent[i] && resealing->seen[i].state[0] == '\0' ? DEPLOY_HOST(i) : 0;
    }
    return deploy_start(deploy, stopped, 0, NULL);
}

int resealing_follow(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    int status = resealing_look(resealing);

    if (status == EXIT_DONE && resealing->journal.stage < RESEALING_RESTORED) {
        status = resealing_journal_save(deploy, &resealing->journal, RESEALING_RESTORED);
    }
    if (status == EXIT_DONE) {
        status = deploy_endpoints_update(deploy, deploy->client);
    }
    if (status == EXIT_DONE && resealing->journal.stage < RESEALING_THAWED) {
        status = replace_authority(resealing, deploy->client);
    }
    if (status == EXIT_DONE) {
        status = start_stopped(resealing);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    status = deploy_await_cluster(deploy, NULL, false, NULL);
    if (status != EXIT_DONE) {
        output_say(&deploy->cli->output,
                   "note: if the resealed nodes have lost their majority, run `quadhsm deploy "
                   "recover` with the new secrets, and then this command again");
        return status;
    }
    if ((resealing->hosts.serving & ~resealing->hosts.resealed) != 0) {
        char path[PATH_MAX];

        output_say(&deploy->cli->output,
                   "note: officers at other machines now need %s as their ca.crt. Otherwise they "
                   "may reach an old node, which lacks the new approvals",
                   resealing_path(resealing, RESEALING_AUTHORITY, path));
    }
    return take_password(resealing);
}

/* ---- the other nodes ---- */

static int make_empty(struct deploy *deploy, unsigned index)
{
    int status = resealing_wipe(deploy->command, index);

    return status == EXIT_DONE
               ? resealing_start(deploy->command, index, &deploy->config->hosts[index].unlock)
               : status;
}

static int join(struct deploy *deploy, const struct deploy_step *step)
{
    struct resealing *resealing = deploy->command;
    bool replaces = resealing_node(resealing, deploy->config->hosts[step->index].name) != NULL;
    int status = deploy_join(deploy, step->index, replaces, make_empty);

    if (status != EXIT_DONE) {
        return status;
    }
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        deploy->absent[i] = i != step->index && (resealing->hosts.resealed & DEPLOY_HOST(i)) == 0;
    }
    return deploy_await_cluster(deploy, NULL, false, NULL);
}

static const struct deploy_step_type step_join = {
    .place = AT_NODE,
    .officer = true,
    .text = "wipe the node, and join the new cluster",
    .run = join,
};

/* Empty hosts come first, because they cost no serving node. Witnesses come last, because the
 * cluster refuses more of them than hsm nodes. */
enum turn { TURN_IDLE, TURN_SERVING, TURN_WITNESS, TURNS };

static enum turn turn_of(const struct resealing *resealing, unsigned index)
{
    if (!node_kind_has_master_key(resealing->deploy->config->hosts[index].kind)) {
        return TURN_WITNESS;
    }
    return (resealing->hosts.serving & DEPLOY_HOST(index)) != 0 ? TURN_SERVING : TURN_IDLE;
}

void resealing_plan_joins(struct resealing *resealing)
{
    uint64_t left = resealing->hosts.reached & ~resealing->hosts.resealed;

    for (enum turn turn = 0; turn < TURNS; turn++) {
        for (unsigned i = 0; i < resealing->deploy->config->host_count; i++) {
            if ((left & DEPLOY_HOST(i)) != 0 && turn_of(resealing, i) == turn) {
                resealing_add(resealing, &step_join, i);
            }
        }
    }
}

/* ---- the end ---- */

int resealing_thaw(struct deploy *deploy)
{
    static const char *const arguments[] = {"cluster", "freeze", "--off", "--json", NULL};
    int status = deploy_ask_password(deploy, false);

    return status == EXIT_DONE ? deploy_command(deploy, true, arguments, "lifting the freeze", NULL)
                               : status;
}

static int thaw(struct deploy *deploy, const struct deploy_step *step)
{
    struct resealing *resealing = deploy->command;
    int status;

    (void)step;
    if (__builtin_popcountll(resealing->hosts.resealed & resealing->hosts.serving) < 2 &&
        !json_is_false(json_object_get(resealing->status, "frozen"))) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "add a new host to the file, rebuild one with `quadhsm deploy replace`, "
                           "or accept that with `quadhsm cluster freeze --off`",
                           "the cluster stays frozen, because new keys would rest on one disk");
    }
    status = resealing_journal_save(deploy, &resealing->journal, RESEALING_THAWED);
    return status == EXIT_DONE ? resealing_thaw(deploy) : status;
}

static int update_clients(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_config *config = deploy->config;
    int status = EXIT_DONE;

    (void)step;
    for (unsigned i = 0; status == EXIT_DONE && i <= config->client_count; i++) {
        char yaml[PATH_MAX];

        (void)snprintf(yaml, sizeof yaml, "%s/%s/client.yaml", config->output,
                       i < config->client_count ? config->clients[i].name : config->admin);
        if (file_exists(yaml)) {
            status = replace_authority(deploy->command, yaml);
        }
        if (status == EXIT_DONE && file_exists(yaml)) {
            status = deploy_endpoints_update(deploy, yaml);
        }
    }
    return status;
}

static bool gets_authority(const struct resealing *resealing, unsigned gateway)
{
    return (resealing->lost_gateways & DEPLOY_HOST(gateway)) == 0 &&
           !deploy_json_has(resealing->journal.revoked,
                            resealing->deploy->config->gateways[gateway].host.name);
}

int resealing_find_gateways(struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    int status = EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->gateway_count; i++) {
        const struct deploy_host *host = &deploy->config->gateways[i].host;
        struct deploy_seen seen = {.reached = true};

        if (gets_authority(resealing, i)) {
            status = deploy_look_with(deploy, host, "", NULL, "", &seen);
        }
        if (!seen.reached) {
            resealing->lost_gateways |= DEPLOY_HOST(i);
            output_say(&deploy->cli->output, "note: %s is passed over: %.*s", host->name,
                       (int)strcspn(seen.error, "\n"), seen.error);
        }
    }
    return status;
}

static int update_gateway(struct deploy *deploy, const struct deploy_step *step)
{
    const struct resealing *resealing = deploy->command;
    MEMORY_SCOPED char *authority = NULL;
    char path[PATH_MAX];
    int status = deploy_gateway_read_text(
        deploy, resealing_path(resealing, RESEALING_AUTHORITY, path), &authority);
    const struct deploy_variable variables[] = {
        {"ca", authority}, {"restart", resealing->journal.theft != 0 ? "yes" : "no"}, {NULL, NULL}};

    if (status != EXIT_DONE) {
        return status;
    }
    return deploy_script(deploy, &deploy->config->gateways[step->index].host,
                         deploy_script_gateway_authority, variables, "",
                         "replacing the gateway's authority", NULL);
}

static const struct deploy_step_type step_thaw = {
    .officer = true,
    .text = "lift the freeze",
    .run = thaw,
};

static const struct deploy_step_type step_clients = {
    .text = "replace ca.crt in the clients' folders on this machine",
    .run = update_clients,
};

static const struct deploy_step_type step_gateway = {
    .place = AT_GATEWAY,
    .text = "replace ca.crt, and after a theft restart the gateway",
    .run = update_gateway,
};

void resealing_plan_end(struct resealing *resealing)
{
    const struct deploy_config *config = resealing->deploy->config;

    resealing_add(resealing, &step_thaw, 0);
    resealing_add(resealing, &step_clients, 0);
    for (unsigned i = 0; i < config->gateway_count; i++) {
        if (gets_authority(resealing, i)) {
            resealing_add(resealing, &step_gateway, i);
        }
    }
    /* The last plan copies a backup if the file has a destination. */
    for (unsigned i = 0;
         config->backup_timer && config->backups.to == NULL && i < config->host_count; i++) {
        if ((resealing->hosts.resealed & DEPLOY_HOST(i)) != 0 &&
            node_kind_may_lead(config->hosts[i].kind)) {
            deploy_plan_add(&resealing->plan, STEP_BACKUP, i);
            return;
        }
    }
}
