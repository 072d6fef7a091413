/* `quadhsm backup reseal` turns a backup into one with new secrets. It talks to no node. */
#include "cli/backup/commands.h"

#include <inttypes.h>
#include <stdlib.h>

#include "cli/backup/reseal_folder.h"
#include "cli/backup/reseal_plan.h"
#include "cli/backup/stolen_text.h"
#include "cli/core/outfile.h"

struct resealing {
    struct cli *cli;
    struct reseal_job job;
    struct backup_input input, like;
    struct stolen_list *hosts;
    json_t *result;
};

static void close_all(struct resealing *resealing)
{
    reseal_job_close(&resealing->job);
    backup_input_close(&resealing->input);
    backup_input_close(&resealing->like);
    free(resealing->hosts);
    json_decref(resealing->result);
}

/* ---- reading ---- */

static int check_like(struct cli *cli)
{
    static const char *const rivals[] = {"stolen", "grace", "ca-cert", "ca-key",
                                         "need",   "of",    "whole"};

    if (!cli_given(cli, "like")) {
        return cli_given(cli, "like-recovery")
                   ? output_misuse(&cli->output,
                                   "--like-recovery needs the backup that it opens: --like FILE")
                   : EXIT_DONE;
    }
    for (size_t i = 0; i < sizeof rivals / sizeof rivals[0]; i++) {
        if (options_maybe_given(&cli->options, rivals[i])) {
            return output_misuse(&cli->output,
                                 "with --like, the other backup decides that: leave --%s out",
                                 rivals[i]);
        }
    }
    return EXIT_DONE;
}

static int load_like(struct resealing *resealing)
{
    struct cli *cli = resealing->cli;
    struct backup_source source = backup_input_source(cli);
    int status;

    source.place = options_text(&cli->options, "like");
    source.secret_option = "like-recovery";
    if (!cli_given(cli, "like-recovery")) {
        cli_notice(cli, "the next secret is that of %s", source.place);
    }
    resealing->job.wish.like = &resealing->like.restored;
    resealing->job.wish.grace_s = 0;
    status = backup_input_open_source(cli, &source, false, &resealing->like);
    return status == EXIT_DONE ? backup_input_load_own(cli, &resealing->like) : status;
}

static int read_hosts(struct resealing *resealing)
{
    struct cli *cli = resealing->cli;
    int status = stolen_text_read_option(cli, "stolen-host", &resealing->hosts);

    if (status == EXIT_DONE && resealing->hosts->count > 0 && !resealing->job.wish.stolen) {
        return output_misuse(&cli->output,
                             "--stolen-host needs --stolen. To ban a host that had no master key, "
                             "run `quadhsm cluster stolen --add NAME`");
    }
    resealing->job.wish.hosts = resealing->hosts;
    return status;
}

static int prepare(struct resealing *resealing)
{
    struct cli *cli = resealing->cli;
    int status = check_like(cli);

    resealing->job.wish.finalize = options_flag(&cli->options, "finalize");
    if (status == EXIT_DONE) {
        status =
            reseal_job_read_options(cli, options_flag(&cli->options, "stolen"), &resealing->job);
    }
    if (status == EXIT_DONE) {
        status = read_hosts(resealing);
    }
    if (status == EXIT_DONE) {
        status = outfile_check_name(cli, "nothing is overwritten: name a new folder with --out");
    }
    if (status == EXIT_DONE) {
        status = backup_input_open(cli, false, &resealing->input);
    }
    if (status == EXIT_DONE) {
        status = backup_input_load_own(cli, &resealing->input);
    }
    if (status == EXIT_DONE && cli_given(cli, "like")) {
        status = load_like(resealing);
    }
    return status == EXIT_DONE ? reseal_job_prepare(cli, &resealing->job, &resealing->input)
                               : status;
}

/* ---- the result ---- */

/* This needs the old records, which the writing releases. */
static json_t *result_json(const struct resealing *resealing, const char *folder)
{
    const struct reseal_made *made = reseal_made(resealing->job.reseal);
    const struct restored *old = &resealing->input.restored;
    uint8_t id[RECOVERY_ID_SIZE];
    char key_id[RECOVERY_ID_ROOM];
    json_t *result;

    recovery_id(made->backup_key, id);
    recovery_id_text(id, key_id);
    result = json_pack("{s:o, s:o, s:I, s:I, s:I, s:b, s:s, s:o, s:o, s:o}", "folder",
                       cli_json_text(folder), "cluster", cli_json_text(old->head.cluster_name),
                       "records", (json_int_t)made->record_count, "dropped_damaged",
                       (json_int_t)made->damaged_count, "reseals", (json_int_t)made->reseals,
                       "exposed", made->exposes, "recovery_key", key_id, "audit_key",
                       cli_json_hex(made->audit_key, AUDIT_PUBLIC_SIZE), "old_audit_key",
                       cli_json_hex(old->audit_key, AUDIT_PUBLIC_SIZE), "kept",
                       reseal_plan_rows(&resealing->job, old));
    (void)json_object_set_new(result, "was_frozen", json_boolean(old->was_frozen));
    (void)json_object_set_new(result, "stolen_hosts", stolen_json(made->hosts));
    backup_input_add_origin(result, &resealing->input);
    return result;
}

static void say_secrets(const struct output *output, const struct reseal_job *job)
{
    const struct reseal_made *made = reseal_made(job->reseal);

    if (job->split.count > 0) {
        output_say(output, "  %-18s %u shares of that secret, of which %u are needed",
                   RESEAL_FOLDER_RECOVERY_SHARES "/", job->split.count, job->split.needed);
    } else {
        output_say(output, "  %-18s that secret", RESEAL_FOLDER_RECOVERY);
    }
    if (made->unlock != NULL) {
        output_say(output, "  %-18s %u shares that unlock nodes, of which %u are needed",
                   RESEAL_FOLDER_UNLOCK_SHARES "/", made->unlock_count, made->unlock_needed);
    }
    if (made->so_password != NULL) {
        output_say(output, "  %-18s the security officer's new password", RESEAL_FOLDER_PASSWORD);
    }
    output_say(output, "  %-18s the new authority, for each client", RESEAL_FOLDER_AUTHORITY);
    output_say(output, "  %-18s the key that verifies the new trail and backups",
               RESEAL_FOLDER_AUDIT_KEY);
}

static void say_done(const struct resealing *resealing, const char *folder)
{
    const struct output *output = &resealing->cli->output;

    (void)output_result(output, json_incref(resealing->result),
                        "%s is written and was read back. No node has changed", folder);
    output_say(output, "  %-18s %" PRIu64 " records, for recovery secret %s", RESEAL_FOLDER_BACKUP,
               reseal_made(resealing->job.reseal)->record_count,
               cli_json_field_text(resealing->result, "recovery_key"));
    if (resealing->job.wish.like != NULL) {
        output_say(
            output,
            "next: give this file and the secret of --like-recovery to `quadhsm backup restore-key "
            "FILE KEY --partition P` or `quadhsm backup restore-partition FILE PARTITION`");
        return;
    }
    say_secrets(output, &resealing->job);
    output_say(output,
               "next: restore it with `quadhsm backup restore FILE`, join the other nodes, and run "
               "`quadhsm cluster freeze --off`. Then hand the secrets to their keepers, and delete "
               "their files. Keep the old recovery secret for older backups");
}

static void say_backup(const struct output *output, const char *lead,
                       const struct backup_input *input)
{
    const struct backup_file_head *head = &input->restored.head;
    char made[OUTPUT_TIME_ROOM];

    output_say(output, "%scluster %s as of revision %" PRIu64 ", made %s by %s", lead,
               head->cluster_name, head->revision,
               output_time(head->made_unix_s, TIME_MINUTE, made), head->node);
    backup_input_say_origin(output, input);
}

static void say_plan(const struct resealing *resealing)
{
    const struct output *output = &resealing->cli->output;

    say_backup(output, "", &resealing->input);
    reseal_plan_show(output, &resealing->job, &resealing->input.restored);
    if (resealing->job.wish.like != NULL) {
        say_backup(output, "the result gets the secrets of ", &resealing->like);
    } else if (!resealing->input.restored.was_frozen) {
        output_say(
            output,
            "WARNING: the cluster was not frozen, so a restore loses all changes after "
            "this backup. To keep them, run `quadhsm cluster freeze`, and reseal a new backup");
    }
}

int backup_reseal_run(struct cli *cli)
{
    const char *folder = options_text(&cli->options, "out");
    SCOPED(close_all)
    struct resealing resealing = {
        .cli = cli, .input = {.fd = -1, .copy = -1}, .like = {.fd = -1, .copy = -1}};
    int status;

    cli->output.local = true;
    status = prepare(&resealing);
    if (status != EXIT_DONE) {
        return status;
    }
    say_plan(&resealing);
    resealing.result = result_json(&resealing, folder);
    status = cli_confirm(cli, "write the resealed backup to %s", folder);
    if (status == EXIT_DONE) {
        status = reseal_folder_write(cli, &resealing.job, &resealing.input, resealing.like.secret,
                                     folder);
    }
    if (status == EXIT_DONE) {
        say_done(&resealing, folder);
    }
    return status;
}

const struct option_spec backup_reseal_options[] = {
    BACKUP_INPUT_RECOVERY,
    OPT_REQUIRED("out", "DIR", "a new folder for the backup and its secrets"),
    OPT_FLAG("stolen", "a thief has the old master key; needs --grace"),
    OPT_FLAG("finalize", "let the result have a newer format version than a held backup"),
    OPT_MANY("stolen-host", "NAME[=ADDRESS,...]", "never let the host of this node join again"),
    RESEAL_JOB_OPTIONS,
    OPT_TEXT("like", "FILE", "take the secrets of this backup instead of making new ones"),
    OPT_MANY("like-recovery", "FILE", "the recovery secret of that backup, or each share of it"),
    BACKUP_INPUT_PUBLIC_KEY,
    DESTINATION_OPTION,
    OPT_YES,
    OPT_END,
};
