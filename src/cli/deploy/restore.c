/* `quadhsm deploy restore` goes from empty hosts and a backup to the whole cluster. */
#include "cli/deploy/deploy.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/duration.h"
#include "base/os/file.h"
#include "cli/deploy/session.h"
#include "config/client_config.h"
#include "crypto/pki/rollover.h"

#define ANCHORS_SIZE_MAX (1u << 20)

/* ---- the step ---- */

int deploy_restore(struct deploy *deploy, unsigned index, struct backup_input *input,
                   const char *public_key)
{
    static const char doing[] = "restoring the backup";
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};
    SECRET_SCOPED struct secret *secret = NULL;
    char size[24], counter[24], path[BACKUP_INPUT_PATH_ROOM];
    int fd = input->copy >= 0 ? input->copy : input->fd;
    struct stat file;
    enum qh_err err = fstat(fd, &file) == 0 ? backup_input_hand_over(input, path) : QH_ESYSTEM;

    if (err == QH_OK) {
        err = recovery_write(input->secret, &secret);
    }
    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err, NULL, doing);
    }
    (void)snprintf(size, sizeof size, "%zu", secret_size(secret));
    (void)snprintf(counter, sizeof counter, "%" PRIu64, deploy->counter);
    deploy_calls_add(&calls, &deploy->config->hosts[index], deploy_script_restore,
                     DEPLOY_VARIABLES({"size", size},
                                      {"public_key", public_key != NULL ? public_key : ""},
                                      {"cluster", deploy->config->cluster}, {"counter", counter}));
    deploy_calls_feed(
        &calls, (struct process_input){.base = secret_view(secret), .size = secret_size(secret)});
    deploy_calls_feed(&calls, (struct process_input){.fd = fd, .size = (size_t)file.st_size});
    return deploy_scripts(deploy, &calls, doing);
}

/* The new hosts may have other addresses than the lost ones. */
static int send_backup(struct deploy *deploy, const struct deploy_step *step)
{
    int status = deploy_restore(deploy, step->index, &deploy->backup,
                                options_text(&deploy->cli->options, "public-key"));

    status = status == EXIT_DONE ? deploy_job_save(deploy, STAGE_RESTORED) : status;
    return status == EXIT_DONE ? deploy_endpoints_update(deploy, true) : status;
}

const struct deploy_step_type deploy_step_restore = {
    AT_NODE, DOES_ADMIT | RUNS_FRESH | RUNS_LAST, send_backup,
    .text = "restore the backup, and serve the applications"};

/* ---- the command ---- */

static bool is_anchored(const struct deploy *deploy, const struct restored *backup)
{
    SCOPED(buffer_free) struct buffer anchors = {NULL, 0};
    MEMORY_SCOPED char *error = NULL;
    struct client_config *client = NULL;
    bool known = client_config_load(deploy->client, &client, &error) == QH_OK &&
                 file_read(client->ca, ANCHORS_SIZE_MAX, &anchors) == QH_OK;

    client_config_free(client);
    return !known ||
           rollover_is_anchored(buffer_bytes(anchors), buffer_bytes(backup->cross_certificates),
                                buffer_bytes(backup->node_cert));
}

static int read_backup(struct deploy *deploy, enum deploy_need need)
{
    const struct backup_source source = {.place = deploy->goal.source,
                                         .rclone_config = deploy->config->backups.rclone_config,
                                         .cluster = deploy->config->cluster};
    const struct restored *backup = &deploy->backup.restored;
    struct deploy_world *world = &deploy->world;
    MEMORY_SCOPED struct stolen_list *stolen = NULL;
    int status = backup_input_open_source(deploy->cli, &source, true, &deploy->backup);

    (void)need;
    status = status == EXIT_DONE ? backup_input_rehearse(deploy->cli, &deploy->backup) : status;
    if (status != EXIT_DONE) {
        return status;
    }
    if (stolen_load(backup->keyring, backup->store, &stolen) != QH_OK) {
        return deploy_fail(deploy, EXIT_FAILED, "take another backup",
                           "the backup's list of stolen hosts is damaged");
    }
    (void)snprintf(world->backup.id, sizeof world->backup.id, "%s", backup->id);
    world->backup.made_unix_s = backup->head.made_unix_s;
    world->backup.format = formats_writable(backup->directory);
    world->backup.anchored = is_anchored(deploy, backup);
    world->backup.has_admin =
        directory_client_by_name(backup->directory, deploy->config->admin) != NULL;
    world->backup.members = backup->directory->unlock_by_member;
    world->backup.lacks_stolen = deploy_stolen_learn(deploy, stolen);
    return EXIT_DONE;
}

static int confirm(struct deploy *deploy)
{
    const struct output *output = &deploy->cli->output;
    const struct backup_file_head *head = &deploy->backup.restored.head;
    struct deploy_job *job = &deploy->world.job;
    JSON_SCOPED json_t *left_out = NULL;
    char made[32], age[DURATION_WORDS_ROOM];

    if (deploy->plan.continues) {
        SAY(deploy, "cluster %s: an earlier run has restored it from %s, so no backup is read",
            deploy->config->cluster, job->source);
        deploy_plan_print(&deploy->plan, output);
        return deploy->plan.count > 0 ? cli_confirm(deploy->cli, "go on with the restore")
                                      : EXIT_DONE;
    }
    (void)snprintf(job->source, sizeof job->source, "%s", deploy->goal.source);
    (void)snprintf(job->backup, sizeof job->backup, "%s", deploy->world.backup.id);
    job->generation = head->generation;
    left_out = backup_input_left_out(&deploy->backup);
    (void)duration_words(
        deploy->world.unix_s > head->made_unix_s ? deploy->world.unix_s - head->made_unix_s : 0,
        age);
    (void)text_time(head->made_unix_s, "%Y-%m-%d %H:%M UTC", made, sizeof made);
    SAY(deploy, "cluster %s: restore %s, revision %" PRIu64, head->cluster_name,
        deploy->backup.path, head->revision);
    backup_input_say_origin(output, &deploy->backup);
    backup_input_say(output, "left out", left_out);
    deploy_plan_print(&deploy->plan, output);
    SAY(deploy,
        "what may be lost: all changes since %s, %s ago. Newer keys are missing, and destroyed "
        "keys, revoked clients and replaced PINs are back",
        made, age);
    backup_input_add_origin(deploy->result, &deploy->backup);
    return cli_confirm_word(deploy->cli, head->cluster_name,
                            "restore the cluster %s, whose old nodes never come back",
                            head->cluster_name);
}

/* A partition that the backup lacks must not return empty with the next `apply`. */
static void record_losses(struct deploy *deploy)
{
    bool knows = deploy->world.cluster.quorum && (deploy->world.has & NEED_LISTS) != 0;

    for (unsigned i = 0; knows && i < deploy->config->partition_count; i++) {
        const char *name = deploy->config->partitions[i].name;

        if (deploy_world_partition(&deploy->world, name) == NULL) {
            (void)json_array_append_new(deploy->uncarried,
                                        json_pack("[i, s]", (int)THING_PARTITION, name));
        }
    }
    deploy_removed_carry_over(deploy);
}

static int finish(struct deploy *deploy)
{
    int status = deploy_endpoints_update(deploy, true);

    if (!deploy->plan.repeats) {
        record_losses(deploy);
    }

    status = status == EXIT_DONE ? deploy_finish_rebuilding(deploy) : status;
    status = status == EXIT_DONE ? deploy_check_complete(deploy) : status;
    if (status != EXIT_DONE) {
        return status;
    }
    SAY(deploy,
        "next: repeat the revocations and other changes that came after the backup. If no node has "
        "an old address, add a new one to `endpoints` in each application's client.yaml");
    return deploy->plan.repeats ? EXIT_DONE : deploy_job_save(deploy, STAGE_ENDED);
}

static int restore(struct deploy *deploy)
{
    static const struct deploy_command command = {"nothing is restored", read_backup, confirm,
                                                  finish};
    int status = deploy->goal.names_client ? deploy_need_client(deploy) : EXIT_DONE;

    if (deploy->goal.aborts) {
        status = deploy_abort(deploy);
        if (status == EXIT_DONE && deploy->plan.continues && !deploy->plan.repeats) {
            record_losses(deploy);
        }
        return status;
    }
    if (deploy->goal.source == NULL && !deploy->goal.continues) {
        return output_misuse(&deploy->cli->output,
                             "name the backup after the file, or give --continue");
    }
    if (status == EXIT_DONE && file_exists(deploy->client)) {
        status = deploy_endpoints_update(deploy, false);
    }
    return status == EXIT_DONE ? deploy_run(deploy, &command) : status;
}

int deploy_run_restore(struct cli *cli)
{
    return deploy_session(cli, DEPLOY_RESTORE, restore);
}
