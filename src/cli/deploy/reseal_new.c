/* The steps of a reseal that restore the resealed backup, and move nodes and clients to it. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/os/file.h"
#include "base/os/staged.h"
#include "base/os/thread.h"
#include "cli/backup/reseal_folder.h"
#include "cli/deploy/session.h"
#include "config/client_config.h"

#define LEARN_US 3000000u /* Clients learn of a new node with their next ping. */

/* ---- the nodes ---- */

static int note_wipe(struct deploy *deploy, unsigned index)
{
    struct deploy_job *job = &deploy->world.job;
    const char *name = deploy->config->hosts[index].name;
    bool is_new = deploy_world_is_old(&deploy->world, index) && !deploy_names_has(job->done, name);

    if (is_new) {
        deploy_names_set(job->done, name, true);
    }
    if (job->stage < STAGE_COMMITTED) {
        return deploy_job_save(deploy, STAGE_COMMITTED);
    }
    return is_new ? deploy_job_save(deploy, (enum deploy_stage)job->stage) : EXIT_DONE;
}

/* The guard has passed the step, and the host checks that no other run has taken over. */
static int wipe(struct deploy *deploy, unsigned index)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    const struct deploy_seen *seen = &deploy->world.nodes[index];
    int status = note_wipe(deploy, index);
    MEMORY_SCOPED char *said = NULL;
    char counter[24];

    if (status != EXIT_DONE || seen->version[0] == '\0') {
        return status;
    }
    if (seen->has_old_data && !deploy_seen_member(seen)) {
        SAY(deploy, "note: %s has no node to wipe, and keeps the data that was set aside",
            host->name);
        return EXIT_DONE;
    }
    (void)snprintf(counter, sizeof counter, "%" PRIu64, deploy->counter);
    status =
        deploy_script(deploy, host, deploy_script_wipe,
                      DEPLOY_VARIABLES({"name", host->name}, {"key", seen->edits.unlock.file},
                                       {"cluster", deploy->config->cluster}, {"counter", counter}),
                      DEPLOY_NO_INPUT, "wiping the node", &said);
    if (status == EXIT_DONE && said[0] != '\0' && node_kind_serves(host->kind)) {
        SAY(deploy, "note: the last uses of keys on %s could not be exported", host->name);
    }
    return status;
}

/* The backup and its secret are read from the disk before the wipe, in each run. */
static int restore(struct deploy *deploy, const struct deploy_step *step)
{
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    SECRET_SCOPED struct secret *secret = NULL;
    char path[PATH_MAX];
    int status = reseal_folder_read_secret(
        deploy->cli, deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW, path), &secret);

    status = status == EXIT_DONE
                 ? deploy_reseal_load(
                       deploy,
                       deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW "/" RESEAL_FOLDER_BACKUP, path),
                       secret, &input)
                 : status;
    status = status == EXIT_DONE ? wipe(deploy, step->index) : status;
    status = status == EXIT_DONE
                 ? deploy_start_empty(deploy, step->index,
                                      deploy_first_unlock(&deploy->config->hosts[step->index]))
                 : status;
    status = status == EXIT_DONE ? deploy_restore(deploy, step->index, &input, NULL) : status;
    if (status == EXIT_DONE) {
        status = deploy_job_save(deploy, STAGE_RESTORED);
        thread_sleep_us(LEARN_US);
    }
    return status;
}

static int make_empty(struct deploy *deploy, unsigned index)
{
    int status = wipe(deploy, index);

    return status == EXIT_DONE
               ? deploy_start_empty(deploy, index, deploy->config->hosts[index].unlock)
               : status;
}

static int move(struct deploy *deploy, const struct deploy_step *step)
{
    int status = deploy_join(deploy, step->index, make_empty);

    if (status != EXIT_DONE) {
        return status;
    }
    deploy->plan.absent &= ~DEPLOY_HOST(step->index);
    return deploy_await(deploy, NODES_MAX, false);
}

static int thaw(struct deploy *deploy, const struct deploy_step *step)
{
    int status = deploy_job_save(deploy, STAGE_THAWED);

    (void)step;
    return status == EXIT_DONE ? deploy_thaw(deploy) : status;
}

/* ---- secrets that another machine has made ---- */

static int replace_secrets(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_world *world = &deploy->world;
    const struct facts_master_key *key = &world->cluster.facts.master_key;
    const struct deploy_job *job = &world->job;
    char path[PATH_MAX];
    struct share_sheets sheets = {
        path, deploy->config->cluster, SHAMIR_RECOVERY, {(unsigned)job->need, (unsigned)job->of}};
    int status = deploy_reseal_keep_authority(deploy, buffer_bytes(deploy->authority));

    (void)step;
    (void)staged_make_folders(deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW, path));
    if (status == EXIT_DONE && key->recovery_pending && world->local.recovery != OUT_OURS) {
        (void)deploy_reseal_path(deploy,
                                 job->of > 0 ? DEPLOY_RESEAL_NEW "/" RESEAL_FOLDER_RECOVERY_SHARES
                                             : DEPLOY_RESEAL_NEW "/" RESEAL_FOLDER_RECOVERY,
                                 path);
        status = deploy_secret_give(deploy, &sheets, true);
    }
    if ((status == EXIT_DONE || status == DEPLOY_WAITS) && key->shares_pending &&
        world->local.shares != OUT_OURS) {
        int other;

        sheets.kind = SHAMIR_UNLOCK;
        sheets.split =
            (struct share_split){world->cluster.unlocking.needed, world->cluster.unlocking.shares};
        (void)deploy_reseal_path(deploy, DEPLOY_RESEAL_NEW "/" RESEAL_FOLDER_UNLOCK_SHARES, path);
        other = deploy_secret_give(deploy, &sheets, true);
        status = other != EXIT_DONE ? other : status;
    }
    if (status == EXIT_DONE) {
        deploy_reseal_place(deploy, deploy->number, deploy->world.job.folder);
        status = deploy_job_save(deploy, (enum deploy_stage)world->job.stage);
    }
    return status;
}

static void describe_secrets(const struct deploy_plan *plan, const struct deploy_step *step,
                             struct text *text)
{
    const struct deploy_job *job = &plan->world->job;

    (void)step;
    text_add(text, "make the new secrets anew, because this machine lacks them; ");
    if (job->of > 0) {
        text_add(text, "%" PRIu64 " of %" PRIu64 " shares give the recovery secret", job->need,
                 job->of);
    } else {
        text_add(text, "the recovery secret is one file");
    }
}

/* ---- clients ---- */

/* Give the client @yaml of this machine the new authority in place of the old one. A resealed node
 * has shown it through ssh, and the job has its fingerprint. */
static int replace_authority(const struct deploy *deploy, const char *yaml)
{
    SCOPED(buffer_free) struct buffer pem = {NULL, 0};
    MEMORY_SCOPED char *error = NULL;
    struct client_config *config = NULL;
    enum qh_err err = pki_cert_to_pem(buffer_bytes(deploy->authority), &pem);
    int status;

    err = err == QH_OK ? client_config_load(yaml, &config, &error) : err;
    err = err == QH_OK ? file_rewrite(config->ca, text_bytes((const char *)pem.base)) : err;
    status = err == QH_OK
                 ? deploy_endpoints_update_file(deploy, yaml)
                 : output_fail(&deploy->cli->output, err, error != NULL ? error : strerror(errno),
                               "replacing the authority of %s", yaml);
    client_config_free(config);
    return status;
}

static int trust(struct deploy *deploy, const struct deploy_step *step)
{
    (void)step;
    if ((deploy_world_select(&deploy->world, deploy_seen_serves) &
         ~deploy_world_restored(&deploy->world)) != 0) {
        SAY(deploy,
            "note: officers at other machines now need the new ca.crt, which is beside %s. "
            "Otherwise they may reach an old node, which lacks the new approvals",
            deploy->client);
    }
    return replace_authority(deploy, deploy->client);
}

static int update_clients(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_config *config = deploy->config;
    int status =
        deploy->world.job.stage < STAGE_THAWED ? deploy_job_save(deploy, STAGE_THAWED) : EXIT_DONE;

    (void)step;
    status = status == EXIT_DONE
                 ? deploy_reseal_keep_authority(deploy, buffer_bytes(deploy->authority))
                 : status;
    for (unsigned i = 0; status == EXIT_DONE && i <= config->client_count; i++) {
        char yaml[PATH_MAX];

        (void)snprintf(yaml, sizeof yaml, "%s/%s/client.yaml", config->output,
                       i < config->client_count ? config->clients[i].name : config->admin);
        status = file_exists(yaml) ? replace_authority(deploy, yaml) : EXIT_DONE;
    }
    return status;
}

static int update_gateway(struct deploy *deploy, const struct deploy_step *step)
{
    MEMORY_SCOPED char *authority = NULL;
    char path[PATH_MAX];
    int status = deploy_read_text(deploy, deploy_reseal_path(deploy, DEPLOY_RESEAL_AUTHORITY, path),
                                  &authority);

    if (status != EXIT_DONE) {
        return status;
    }
    return deploy_script(deploy, &deploy->config->gateways[step->index].host,
                         deploy_script_gateway_authority,
                         DEPLOY_VARIABLES({"ca", authority},
                                          {"restart", deploy->world.job.theft != 0 ? "yes" : "no"}),
                         DEPLOY_NO_INPUT, "replacing the gateway's authority", NULL);
}

#define WIPES (DOES_WIPE | DOES_ADMIT | DOES_INSTALL | RUNS_FRESH)
const struct deploy_step_type deploy_step_first = {
    AT_NODE, WIPES | RUNS_LAST, restore,
    .text = "wipe the node, and restore the resealed backup. The applications move here"};
const struct deploy_step_type deploy_step_trust = {
    AT_CLUSTER, RUNS_LAST, trust, .text = "give the administrator's client the new authority"};
const struct deploy_step_type deploy_step_secrets = {AT_CLUSTER,
                                                     RUNS_LOGGED_IN | RUNS_GATE | RUNS_LAST,
                                                     replace_secrets, .describe = describe_secrets};
const struct deploy_step_type deploy_step_move = {
    AT_NODE, WIPES | RUNS_LOGGED_IN, move, .text = "wipe the node, and join the new cluster"};
const struct deploy_step_type deploy_step_thaw = {
    AT_CLUSTER, DOES_THAW | RUNS_LOGGED_IN | RUNS_FRESH | RUNS_GATE | RUNS_LAST, thaw,
    .text = "lift the freeze"};
const struct deploy_step_type deploy_step_authority = {
    AT_CLUSTER, 0, update_clients,
    .text = "replace ca.crt in the clients' folders on this machine"};
const struct deploy_step_type deploy_step_gateway_authority = {
    AT_GATEWAY, 0, update_gateway, .text = "replace ca.crt, and after a theft restart the gateway"};
