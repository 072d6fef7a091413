/* `quadhsm backup copy` is the job that takes backups away from the nodes:
 *
 *   1. Make a backup, store it, read it back, check it, and record the copy in the cluster.
 *   2. Do the same with an audit export. A failure here leaves the backup recorded.
 *   3. Store the checksums, which mark the copy as checked (cli/offsite/copies.h).
 *   4. Delete the copies that this one supersedes.
 *
 * The job keeps no state, and deletes older files only in the last step, so it may be killed
 * anywhere. A failure of the first three steps is recorded in the cluster, which raises an alert.
 */
#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/text.h"
#include "cli/audit/commands.h"
#include "cli/backup/ask.h"
#include "cli/backup/commands.h"
#include "cli/backup/make.h"
#include "cli/backup/record.h"
#include "cli/core/node_socket.h"
#include "cli/offsite/copies.h"
#include "cli/offsite/destination.h"
#include "config/deploy_backups.h"

#define TIMEOUT_MAX_S 86400u
#define SUM_ROOM (2 * crypto_hash_sha256_BYTES + 1)
#define REFUSALS_MAX 6u /* of deletions, after which the job stops trying */

struct job {
    struct cli *cli;
    struct backup_record_node node;
    struct destination destination;
    json_t *names; /* at the destination, before the job */
    struct copies_stem stem;
    json_t *stored;                                   /* the paths of the new files */
    char sums[3 * (SUM_ROOM + COPIES_NAME_ROOM + 2)]; /* as sha256sum prints them */
    bool flawed;                                      /* The export has a damaged usage log. */
    char problem[512];                                /* for the cluster */
};

static int fail(struct job *job, enum qh_err err, const char *doing, const char *why)
{
    const char *place = job->destination.place;

    (void)snprintf(job->problem, sizeof job->problem, "%s %s: %s", doing, place, why);
    (void)output_fail(&job->cli->output, err, why, "%s %s", doing, place);
    return EXIT_FAILED;
}

/* The hints of other codes speak of nodes. */
static int fail_there(struct job *job, const char *doing)
{
    return fail(job, QH_EIO, doing, job->destination.problem);
}

static int fail_scratch(struct job *job)
{
    return output_fail(&job->cli->output, QH_EIO, strerror(errno), "using a temporary file in %s",
                       staged_scratch_folder());
}

static struct staged scratch(void)
{
    return (struct staged){.fd = staged_open_scratch(), .path = staged_scratch_folder()};
}

/* ---- one file ---- */

/* This leaves @fd at its end. */
static bool sum_file(int fd, char ret_hex[SUM_ROOM])
{
    uint8_t block[16384], sum[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;
    size_t size = 1;

    (void)lseek(fd, 0, SEEK_SET);
    (void)crypto_hash_sha256_init(&state);
    while (size > 0) {
        if (file_read_full(fd, block, sizeof block, &size) != QH_OK) {
            return false;
        }
        (void)crypto_hash_sha256_update(&state, block, size);
    }
    (void)crypto_hash_sha256_final(&state, sum);
    cli_hex(sum, sizeof sum, ret_hex, SUM_ROOM);
    return true;
}

/* A damaged file takes room, and a restore would have to pass it over. */
static int discard(struct job *job, const char *name, int status)
{
    enum qh_err err = destination_delete(&job->destination, name);

    if (err != QH_OK && err != QH_ENOTFOUND) {
        cli_notice(job->cli, "a damaged file %s may be left there", name);
    }
    return status;
}

/* Store the file *@fd, and replace *@fd by the equal file that the destination gives back. */
static int store(struct job *job, const char *suffix, int *fd)
{
    char name[COPIES_NAME_ROOM], sent[SUM_ROOM], received[SUM_ROOM];
    MEMORY_SCOPED char *path = NULL;
    uint64_t size;
    enum qh_err err;

    (void)snprintf(name, sizeof name, "%s%s", job->stem.text, suffix);
    if (!sum_file(*fd, sent)) {
        return fail_scratch(job);
    }
    size = (uint64_t)lseek(*fd, 0, SEEK_CUR);
    err = destination_put(&job->destination, name, *fd);
    if (err != QH_OK) {
        int status = fail_there(job, "writing to");

        return err == QH_EIO ? discard(job, name, status) : status;
    }
    fd_close(fd);
    if (destination_get(&job->destination, name, size + 1, fd) != QH_OK) {
        return fail_there(job, "reading back from");
    }
    if (!sum_file(*fd, received)) {
        return fail_scratch(job);
    }
    if (strcmp(sent, received) != 0) {
        return discard(job, name,
                       fail(job, QH_EIO, "reading back from",
                            "the file differs from what was written: the destination damages "
                            "files, so repair it or use another one"));
    }
    path = destination_path(&job->destination, name);
    (void)json_array_append_new(job->stored, cli_json_text(path != NULL ? path : name));
    (void)text_append(job->sums, sizeof job->sums, "%s  %s\n", sent, name);
    return EXIT_DONE;
}

static const char *last_stored(const struct job *job)
{
    return json_string_value(json_array_get(job->stored, json_array_size(job->stored) - 1));
}

/* ---- the steps ---- */

/* rclone makes a missing folder. A missing local folder may be storage that is not mounted. */
static int survey(struct job *job)
{
    bool remote = deploy_backups_is_remote(job->destination.place);
    enum qh_err err = destination_list(&job->destination, &job->names);
    const char *why;

    if (err != QH_OK && (err != QH_ENOTFOUND || !remote)) {
        return fail_there(job, "listing");
    }
    why = remote ? NULL : backup_record_why_near(&job->node, job->destination.place);
    return why == NULL ? EXIT_DONE : fail(job, QH_EREFUSED, "copying to", why);
}

static int record_backup(struct job *job, const struct backup_reader *reader)
{
    Quadhsm__BackupDone done = {.revision = backup_reader_head(reader)->revision};
    int status = backup_record_copy(job->cli, reader, last_stored(job));
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = cli_try_newer(job->cli, CLI_OP(backup_done, &done), CLI_ANY_RESULT, NULL);
    return err == QH_OK ? EXIT_DONE : cli_fail(job->cli, (int)err, "recording the backup");
}

/* A doubtful backup is better than none, but it must not count or supersede others. */
static int copy_backup(struct job *job)
{
    SCOPED(staged_close) struct staged file = scratch();
    struct backup_reader *reader = NULL;
    struct backup_made made;
    int status;

    if (file.fd < 0) {
        return fail_scratch(job);
    }
    status = backup_make_into(job->cli, &file, &made);
    if (status != EXIT_DONE) {
        return status;
    }
    job->stem = copies_name(&made.head, job->node.raft_id, randombytes_random(), job->names);
    status = store(job, COPIES_BACKUP, &file.fd);
    if (status == EXIT_DONE) {
        status = backup_make_check(&job->cli->output, &file, &reader);
    }
    if (status == EXIT_DONE) {
        output_say(&job->cli->output, "copied and checked %s", last_stored(job));
        status = made.doubt == NULL ? record_backup(job, reader)
                                    : fail(job, QH_EREFUSED, "recording the copy in", made.doubt);
    }
    backup_reader_free(reader);
    return status;
}

static int copy_audit(struct job *job)
{
    struct cli *cli = job->cli;
    SCOPED(staged_close) struct staged file = scratch();
    uint8_t public[AUDIT_PUBLIC_SIZE];
    int status;

    if (file.fd < 0) {
        return fail_scratch(job);
    }
    if (!cli->at_socket && !cli_given(cli, "user") && !cli_given(cli, "password-file")) {
        output_say(&cli->output,
                   "no audit export: a client needs --user or --password-file for it");
        return EXIT_DONE;
    }
    status = audit_export_into(cli, cli->at_socket ? job->node.name : NULL, &file, public);
    if (status == EXIT_DONE) {
        status = store(job, COPIES_AUDIT, &file.fd);
    }
    if (status == EXIT_DONE) {
        status = audit_export_verify(cli, file.fd, last_stored(job), public, &job->flawed);
    }
    if (status == EXIT_DONE && job->flawed) {
        cli_notice(
            cli,
            "copied %s with that damage; older exports stay, because they may have what it lacks",
            last_stored(job));
    } else if (status == EXIT_DONE) {
        output_say(&cli->output, "copied and checked %s", last_stored(job));
    }
    return status;
}

static int store_sums(struct job *job)
{
    FD_SCOPED int fd = staged_open_scratch();

    if (fd < 0 || file_write_all(fd, text_bytes(job->sums)) != QH_OK) {
        return fail_scratch(job);
    }
    return store(job, COPIES_SUMS, &fd);
}

/* A run by hand, without the numbers of the daily job, must not delete what that job keeps. An
 * owner may forbid deletions on purpose, so a refusal is no failure. */
static int prune(struct job *job)
{
    const struct options *options = &job->cli->options;
    JSON_SCOPED json_t *old = copies_superseded(
        job->names, &job->stem, options_number(options, "daily", DEPLOY_BACKUPS_KEPT_MAX),
        options_number(options, "monthly", DEPLOY_BACKUPS_KEPT_MAX));
    json_t *removed = json_array();
    unsigned refusals = 0;
    size_t left;

    for (size_t i = json_array_size(old); job->flawed && i-- > 0;) {
        if (strcmp(strrchr(json_string_value(json_array_get(old, i)), '.'), COPIES_AUDIT) == 0) {
            (void)json_array_remove(old, i);
        }
    }
    for (size_t i = 0; i < json_array_size(old) && refusals < REFUSALS_MAX; i++) {
        json_t *name = json_array_get(old, i);

        if (destination_delete(&job->destination, json_string_value(name)) == QH_OK) {
            output_say(&job->cli->output, "removed %s", json_string_value(name));
            (void)json_array_append(removed, name);
        } else {
            refusals++;
        }
    }
    left = json_array_size(old) - json_array_size(removed);
    if (left > 0) {
        cli_notice(job->cli, "older files stay, because the destination does not delete them: %s",
                   job->destination.problem);
    }
    output_json_only(&job->cli->output,
                     json_pack("{s:O, s:o, s:I}", "files", job->stored, "removed", removed,
                               "not_removed", (json_int_t)left));
    return EXIT_DONE;
}

static const struct {
    int (*run)(struct job *job);
    const char *doing;
} steps[] = {
    {survey, "listing the destination"},       {copy_backup, "making or recording the backup"},
    {copy_audit, "exporting the audit trail"}, {store_sums, "writing the checksums"},
    {prune, "removing older copies"},
};

int backup_copy_run(struct cli *cli)
{
    struct job job = {
        .cli = cli,
        .destination = {.place = options_argument(&cli->options, 0),
                        .rclone_config = options_text(&cli->options, "rclone-config"),
                        .timeout_s = options_number(&cli->options, "timeout", 0)},
    };
    int status;

    if (job.destination.place[0] == '\0') {
        return output_misuse(&cli->output, "name the folder or REMOTE:PATH for the copy");
    }
    job.stored = json_array();
    status = backup_record_open(cli, job.destination.place, &job.node);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0] && status == EXIT_DONE; i++) {
        (void)snprintf(job.problem, sizeof job.problem, "%s has failed; the job's log says why",
                       steps[i].doing);
        status = steps[i].run(&job);
        if (status != EXIT_DONE) {
            backup_record_failure(cli, job.problem);
        }
    }
    json_decref(job.names);
    json_decref(job.stored);
    return status;
}

const struct option_spec backup_copy_options[] = {
    DESTINATION_OPTION,
    OPT_NUMBER("daily", "N", 1, DEPLOY_BACKUPS_KEPT_MAX,
               "keep the last copy of each of N days (default: all)"),
    OPT_NUMBER("monthly", "N", 0, DEPLOY_BACKUPS_KEPT_MAX,
               "keep the last copy of each of N months (default: all)"),
    OPT_NUMBER("timeout", "SECONDS", 1, TIMEOUT_MAX_S,
               "give up a destination that makes no progress for so long (default: 120)"),
    NODE_SOCKET_INSTEAD_OPTION,
    OPT_END,
};
