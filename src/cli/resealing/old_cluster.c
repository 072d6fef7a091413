/* Prepares the old cluster, and reseals its last backup. See old_cluster.h. */
#include "cli/resealing/old_cluster.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/staged.h"
#include "base/os/thread.h"
#include "cli/backup/reseal_plan.h"
#include "cli/deploy/controls.h"
#include "cli/deploy/members.h"
#include "cli/deploy/recover.h"
#include "cli/deploy/rolling.h"
#include "cli/resealing/checks.h"
#include "cli/resealing/hosts.h"

#define PART "part"
#define FORMAT_WAIT_MS 15000u
#define LEADER_WAIT_MS 10000u
#define AGAIN_US 500000u

/* ---- the majority ---- */

static uint64_t survivors(const struct resealing *resealing)
{
    uint64_t hosts = 0;

    for (unsigned i = 0; i < resealing->deploy->config->host_count; i++) {
        hosts |= resealing->seen[i].generation != 0 ? DEPLOY_HOST(i) : 0;
    }
    return hosts;
}

static int recover(struct deploy *deploy, const struct deploy_step *step)
{
    struct resealing *resealing = deploy->command;
    int status = deploy_recover_alone(deploy, survivors(resealing));

    (void)step;
    deploy->plan = &resealing->plan;
    if (status == EXIT_DONE) {
        json_decref(resealing->status);
        resealing->status = NULL;
        status = deploy_await_cluster(deploy, NULL, false, &resealing->status);
    }
    if (status == EXIT_DONE) {
        resealing->journal.generation = (uint64_t)cli_json_field(resealing->status, "generation");
    }
    return status;
}

static const struct deploy_step_type step_recover = {
    .officer = true,
    .prompts = true,
    .text = "give the survivors a majority, as `deploy recover` does. The best one restarts, and "
            "if it is the only one, calls wait for it",
    .run = recover,
};

/* Only --stolen says that a node is gone for good. Any other node may be a part of a majority that
 * this machine does not see. */
static bool only_stolen_are_missing(const struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    const json_t *nodes = json_object_get(resealing->status, "nodes");
    size_t stolen = 0, running = 0;
    long long votes = 0;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        if (deploy_json_find(deploy->stolen, "name", cli_json_field_text(node, "node")) != NULL) {
            stolen++;
            votes += json_is_true(json_object_get(node, "voter"));
        }
    }
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        running +=
            !deploy->absent[i] && resealing_node(resealing, deploy->config->hosts[i].name) != NULL;
    }
    return stolen > 0 && stolen + running == json_array_size(nodes) &&
           2 * votes >= cli_json_field(resealing->status, "voters");
}

/* Does a node follow a leader that the operator's client cannot or must not ask? */
static bool has_hidden_leader(const struct resealing *resealing)
{
    for (unsigned i = 0; i < resealing->deploy->config->host_count; i++) {
        if (deploy_seen_serves(&resealing->seen[i]) && !resealing->seen[i].alone) {
            return !deploy_has_quorum(resealing->status);
        }
    }
    return false;
}

int resealing_await_election(struct resealing *resealing)
{
    uint64_t end_ms = clock_monotonic_ms() + LEADER_WAIT_MS;
    int status = EXIT_DONE;

    while (status == EXIT_DONE && has_hidden_leader(resealing) && clock_monotonic_ms() < end_ms) {
        thread_sleep_us(AGAIN_US);
        status = resealing_ask(resealing);
    }
    return status;
}

void resealing_plan_majority(struct resealing *resealing)
{
    if (deploy_has_quorum(resealing->status)) {
        return;
    }
    if (resealing->theft && has_hidden_leader(resealing)) {
        CONFLICT(&resealing->plan, "a stolen node seems to lead the cluster: switch it off, or cut "
                                   "it off from all nodes and clients");
        return;
    }
    if (!only_stolen_are_missing(resealing)) {
        CONFLICT(&resealing->plan,
                 "no majority of the voters answers. Start and unlock the nodes that you have. If "
                 "too few are left, first run `quadhsm deploy recover`");
        return;
    }
    resealing_add(resealing, &step_recover, 0);
    NOTE(&resealing->plan, "the recovery loses changes that only stolen nodes or a witness have");
}

/* ---- the members ---- */

static int remove_stolen(struct deploy *deploy, const struct deploy_step *step)
{
    const char *const arguments[] = {"node", "remove", "--json", "--yes", "--", step->name, NULL};

    return deploy_command(deploy, true, arguments, "removing the stolen node", NULL);
}

static void describe_remove(const struct deploy_plan *plan, const struct deploy_step *step,
                            struct text *text)
{
    (void)plan;
    text_add(text, "remove the stolen node %s", step->name);
}

static const struct deploy_step_type step_remove = {
    .officer = true,
    .describe = describe_remove,
    .run = remove_stolen,
};

/* Nothing is wiped before the new backup exists. */
static int make_empty(struct deploy *deploy, unsigned index)
{
    struct resealing *resealing = deploy->command;
    const struct deploy_step step = {.index = index};
    int status = deploy_seen_member(&resealing->seen[index])
                     ? deploy_step_set_aside.run(deploy, &step)
                     : EXIT_DONE;

    return status == EXIT_DONE
               ? resealing_start(resealing, index, &deploy->config->hosts[index].unlock)
               : status;
}

static int join_second(struct deploy *deploy, const struct deploy_step *step)
{
    bool replaces =
        resealing_node(deploy->command, deploy->config->hosts[step->index].name) != NULL;
    int status = deploy_join(deploy, step->index, replaces, make_empty);

    deploy->absent[step->index] = false;
    return status == EXIT_DONE ? deploy_await_cluster(deploy, NULL, false, NULL) : status;
}

static const struct deploy_step_type step_second = {
    .place = AT_NODE,
    .officer = true,
    .text = "join the old cluster, so that the applications know a second node",
    .run = join_second,
};

/* A node of the present generation that does not serve only needs to be started or unlocked. */
static void plan_second(struct resealing *resealing)
{
    const struct deploy_config *config = resealing->deploy->config;
    struct resealing_hosts *hosts = &resealing->hosts;

    for (unsigned i = 0; i < config->host_count; i++) {
        if ((hosts->reached & DEPLOY_HOST(i)) != 0 && node_kind_may_lead(config->hosts[i].kind) &&
            resealing->seen[i].generation < resealing->journal.generation) {
            resealing_add(resealing, &step_second, i);
            hosts->serving |= DEPLOY_HOST(i);
            return;
        }
    }
    CONFLICT(&resealing->plan,
             "only one node serves the applications, and the last one is never wiped: start and "
             "unlock another, or add a new host with a new name to the file");
}

void resealing_plan_members(struct resealing *resealing)
{
    const json_t *stolen = resealing->deploy->stolen;
    struct deploy_plan *plan = &resealing->plan;

    for (size_t i = 0; i < json_array_size(stolen); i++) {
        const json_t *entry = json_array_get(stolen, i);
        const char *name = cli_json_field_text(entry, "name");

        if (!json_is_true(json_object_get(entry, "gateway")) &&
            resealing_node(resealing, name) != NULL) {
            resealing_add(resealing, &step_remove, 0);
            plan->steps[plan->count - 1].name = name;
        }
    }
    if (__builtin_popcountll(resealing->hosts.serving) < 2) {
        plan_second(resealing);
    }
}

/* ---- the backup ---- */

/* If the stolen node had an older build, the format version rises a moment after its removal. */
static int freeze(struct deploy *deploy, const struct deploy_step *step)
{
    static const char *const arguments[] = {"cluster", "freeze", "--json", NULL};
    uint64_t end_ms = clock_monotonic_ms() + FORMAT_WAIT_MS;
    SCOPED(process_run_close) struct process_run job = {.out = NULL};
    enum qh_err err = deploy_command_run(deploy, true, arguments, &job);

    (void)step;
    while (err == QH_OK && deploy_job_has_reason(&job, DETAIL_REASON_UPGRADE_NEEDED) &&
           clock_monotonic_ms() < end_ms) {
        thread_sleep_us(AGAIN_US);
        process_run_close(&job);
        err = deploy_command_run(deploy, true, arguments, &job);
    }
    return deploy_job_status(deploy, err, &job, NULL, "freezing the cluster");
}

/* Commands overwrite no file, and that of an earlier run must stay until the new one is whole. */
static const char *begin_file(const struct resealing *resealing, char ret_path[PATH_MAX])
{
    (void)staged_make_folders(resealing_path(resealing, "", ret_path));
    (void)unlink(resealing_path(resealing, PART, ret_path));
    return ret_path;
}

static int end_file(const struct resealing *resealing, const char *name)
{
    char folder[PATH_MAX];
    enum qh_err err = folder_rename(resealing_path(resealing, "", folder), PART, name);

    return err == QH_OK ? EXIT_DONE
                        : output_fail(&resealing->deploy->cli->output, err, NULL, "writing %s%s",
                                      folder, name);
}

static int write_backup(struct resealing *resealing, bool is_last)
{
    char path[PATH_MAX];
    const char *const arguments[] = {
        "backup", "create", "--json", "--", begin_file(resealing, path), NULL};
    JSON_SCOPED json_t *made = NULL;
    int status = deploy_command(resealing->deploy, false, arguments, "making a backup", &made);

    if (status == EXIT_DONE && is_last && !json_is_true(json_object_get(made, "confirmed"))) {
        return deploy_fail(resealing->deploy, EXIT_FAILED, "see `quadhsm deploy status`",
                           "no majority has confirmed that the backup has all changes");
    }
    resealing->journal.revision = (uint64_t)cli_json_field(made, "revision");
    return status == EXIT_DONE ? end_file(resealing, RESEALING_BACKUP) : status;
}

/* The export fails if a node is missing or the trail has a flaw, but then has all the rest. */
static int write_trail(const struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    char path[PATH_MAX];
    const char *const arguments[] = {"audit", "export", "--json", "--", begin_file(resealing, path),
                                     NULL};
    SCOPED(process_run_close) struct process_run job = {.out = NULL};
    enum qh_err err = deploy_command_run(deploy, true, arguments, &job);

    if (err != QH_OK || !file_exists(path)) {
        return deploy_job_status(deploy, err, &job, NULL, "exporting the audit trail");
    }
    if (job.status != EXIT_DONE) {
        output_say(&deploy->cli->output,
                   "note: the export is not complete: `quadhsm audit verify %s` says why",
                   resealing_path(resealing, RESEALING_TRAIL, path));
    }
    return end_file(resealing, RESEALING_TRAIL);
}

/* The new trail names the backup's last event, so the export comes second. */
static int back_up(struct deploy *deploy, const struct deploy_step *step)
{
    int status = write_backup(deploy->command, true);

    (void)step;
    return status == EXIT_DONE ? write_trail(deploy->command) : status;
}

/* The owner has chosen an earlier backup, because the thief has written to the cluster. It must
 * have the master key of the @last one, but may have another recovery secret. */
static int load_earlier(const struct resealing *resealing, const char *path, const char *last,
                        struct backup_input *ret_input)
{
    struct cli *cli = resealing->deploy->cli;
    SCOPED(backup_input_close) struct backup_input present = {.fd = -1, .copy = -1};
    char secret[RECOVERY_ID_ROOM];
    int status =
        backup_input_open_source(cli, &(struct backup_source){.place = last}, false, &present);

    if (status == EXIT_DONE) {
        status = backup_input_skim(cli, &present);
    }
    if (status == EXIT_DONE) {
        status = resealing_load(resealing, path, resealing->secret, ret_input);
    }
    if (status == EXIT_DONE) {
        status = backup_input_check_maker(cli, ret_input, backup_reader_signer(present.reader));
    }
    if (status != EXIT_DONE) {
        return status;
    }
    recovery_id_text(backup_reader_head(present.reader)->key_id, secret);
    if (strcmp(secret, resealing->journal.secret) != 0) {
        output_say(&cli->output,
                   "warning: only the recovery secret %s opens " RESEALING_BACKUP
                   " with the newer keys, so keep that too. If you lack it, first run `quadhsm "
                   "backup secret --replace`",
                   secret);
    }
    return resealing_check_officers(resealing, &ret_input->restored);
}

static void complete_wish(struct resealing *resealing, const struct directory *directory)
{
    const struct deploy *deploy = resealing->deploy;

    for (size_t i = 0; i < json_array_size(deploy->stolen); i++) {
        const json_t *entry = json_array_get(deploy->stolen, i);
        const char *name = cli_json_field_text(entry, "name");

        if (json_is_true(json_object_get(entry, "gateway")) &&
            directory_client_by_name(directory, name) != NULL) {
            reseal_job_revoke(&resealing->job, name);
        }
    }
    /* After a theft, an officer has denied this. The new nodes could then not restart. */
    if (deploy_wants_members(deploy->config) && !directory->unlock_by_member) {
        resealing->job.wish.members = RESEAL_MEMBERS_ALLOW;
    }
}

static int prepare_job(struct resealing *resealing, struct backup_input *input)
{
    struct cli *cli = resealing->deploy->cli;
    const char *earlier = options_text(&cli->options, "backup");
    char path[PATH_MAX];
    const char *last = resealing_path(resealing, RESEALING_BACKUP, path);
    int status = earlier != NULL ? load_earlier(resealing, earlier, last, input)
                                 : resealing_load(resealing, last, resealing->secret, input);

    if (status != EXIT_DONE) {
        return status;
    }
    input->split = resealing->split;
    if (input->split.count == 0 &&
        input->split.needed == resealing->deploy->config->recovery.need) {
        input->split.count = resealing->deploy->config->recovery.of;
    }
    complete_wish(resealing, input->restored.directory);
    status = resealing_check_operator(resealing, &input->restored);
    return status == EXIT_DONE ? reseal_job_prepare(cli, &resealing->job, input) : status;
}

int resealing_rehearse(struct resealing *resealing)
{
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    int status = write_backup(resealing, false);

    if (status == EXIT_DONE) {
        status = prepare_job(resealing, &input);
    }
    if (status == EXIT_DONE) {
        reseal_plan_show(&resealing->deploy->cli->output, &resealing->job, &input.restored);
    }
    return status;
}

static int copy_authority(const struct resealing *resealing)
{
    SCOPED(buffer_free) struct buffer pem = {NULL, 0};
    char folder[PATH_MAX];
    enum qh_err err =
        pki_cert_to_pem(buffer_bytes(reseal_made(resealing->job.reseal)->ca_cert), &pem);

    if (err == QH_OK) {
        err = folder_replace(resealing_path(resealing, "", folder), RESEALING_AUTHORITY,
                             buffer_bytes(pem));
    }
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&resealing->deploy->cli->output, err, NULL,
                                      "writing " RESEALING_AUTHORITY);
}

static int reseal(struct deploy *deploy, const struct deploy_step *step)
{
    struct resealing *resealing = deploy->command;
    struct resealing_journal *journal = &resealing->journal;
    const struct reseal_wish *wish = &resealing->job.wish;
    SCOPED(backup_input_close) struct backup_input input = {.fd = -1, .copy = -1};
    char folder[PATH_MAX];
    int status = prepare_job(resealing, &input);

    (void)step;
    if (status == EXIT_DONE) {
        status = resealing_discard(resealing);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    (void)json_array_clear(journal->revoked);
    for (size_t i = 0; i < wish->revoked_count; i++) {
        (void)json_array_append_new(journal->revoked, json_string(wish->revoked[i]));
    }
    cli_hex(input.restored.audit_key, AUDIT_PUBLIC_SIZE, journal->audit_key,
            sizeof journal->audit_key);
    status = reseal_folder_write(deploy->cli, &resealing->job, &input, NULL,
                                 resealing_path(resealing, RESEALING_NEW, folder));
    return status == EXIT_DONE ? copy_authority(resealing) : status;
}

int resealing_discard(const struct resealing *resealing)
{
    char folder[PATH_MAX];

    if (!file_exists(resealing_path(resealing, RESEALING_NEW, folder))) {
        return EXIT_DONE;
    }
    if (!folder_remove_tree(folder)) {
        return deploy_fail(resealing->deploy, EXIT_FAILED, strerror(errno), "%s cannot be removed",
                           folder);
    }
    output_say(&resealing->deploy->cli->output,
               "note: the secrets that an earlier run wrote to %s were never used, and are removed",
               folder);
    return EXIT_DONE;
}

static const struct deploy_step_type step_freeze = {
    .officer = true,
    .text = "freeze: changes pause, and uses and logins go on",
    .run = freeze,
};

static const struct deploy_step_type step_back_up = {
    .officer = true,
    .text = "make the last backup, and export the audit trail",
    .run = back_up,
};

static const struct deploy_step_type step_reseal = {
    .prompts = true,
    .text = "reseal the backup with new secrets, and read it back",
    .run = reseal,
};

void resealing_plan_backup(struct resealing *resealing)
{
    resealing_add(resealing, &step_freeze, 0);
    resealing_add(resealing, &step_back_up, 0);
    resealing_add(resealing, &step_reseal, 0);
}
