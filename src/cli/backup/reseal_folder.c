/* Writes the files of a reseal, and reads each of them back. */
#include "cli/backup/reseal_folder.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <string.h>
#include <sys/file.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/text.h"
#include "cli/core/outfile.h"
#include "cli/term/newfile.h"

#define PART_SUFFIX ".reseal-part"
#define INNER_ROOM 32u /* for the names within the folder */

struct writing {
    struct cli *cli;
    const struct reseal_job *job;
    const struct reseal_made *made;
    const char *cluster;
    char part[PATH_MAX];
    char path[PATH_MAX + INNER_ROOM];
    struct staged backup;
    int status; /* of the last write to @backup */
};

/* The result is valid until the next call. */
static const char *path_of(struct writing *writing, const char *name)
{
    (void)snprintf(writing->path, sizeof writing->path, "%s/%s", writing->part, name);
    return writing->path;
}

static int fail_check(const struct writing *writing, enum qh_err err, const char *name)
{
    return output_fail(&writing->cli->output, err,
                       err == QH_ECORRUPT ? "it differs from what was written: check the disk and "
                                            "the memory, and repeat the command"
                                          : NULL,
                       "reading %s back", name);
}

/* ---- the small files ---- */

static QH_RESULT compare_file(const char *path, struct bytes content)
{
    SECRET_SCOPED struct secret *room = NULL;
    size_t size = 0;
    enum qh_err err = secret_new(content.size + 1, &room);

    if (err == QH_OK) {
        err = file_read_into(path, secret_bytes(room), secret_size(room), &size);
    }
    if (err != QH_OK) {
        return err;
    }
    return size == content.size && sodium_memcmp(secret_view(room), content.base, size) == 0
               ? QH_OK
               : QH_ECORRUPT;
}

static int write_file(struct writing *writing, const char *name, struct bytes content,
                      unsigned mode)
{
    const char *path = path_of(writing, name);
    int status = outfile_put(writing->cli, path, content, mode);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = compare_file(path, content);
    return err == QH_OK ? EXIT_DONE : fail_check(writing, err, name);
}

static int write_password(struct writing *writing, const struct secret *password)
{
    SECRET_SCOPED struct secret *line = NULL;
    enum qh_err err = secret_new(secret_size(password) + 1, &line);

    if (err != QH_OK) {
        return output_fail(&writing->cli->output, err, NULL, "writing the password");
    }
    memcpy(secret_bytes(line), secret_view(password), secret_size(password));
    secret_bytes(line)[secret_size(password)] = '\n';
    return write_file(writing, RESEAL_FOLDER_PASSWORD, cli_span(line), 0600);
}

static int write_public(struct writing *writing)
{
    char key[2 * AUDIT_PUBLIC_SIZE + 2];
    SCOPED(buffer_free) struct buffer pem = {0};
    enum qh_err err = pki_cert_to_pem(buffer_bytes(writing->made->ca_cert), &pem);
    int status;

    if (err != QH_OK) {
        return output_fail(&writing->cli->output, err, NULL, "writing the authority");
    }
    cli_hex(writing->made->audit_key, AUDIT_PUBLIC_SIZE, key, sizeof key);
    (void)text_append(key, sizeof key, "\n");
    status = write_file(writing, RESEAL_FOLDER_AUTHORITY, buffer_bytes(pem), 0644);
    return status == EXIT_DONE ? write_file(writing, RESEAL_FOLDER_AUDIT_KEY, text_bytes(key), 0644)
                               : status;
}

static int write_secrets(struct writing *writing)
{
    const struct reseal_made *made = writing->made;
    struct share_sheets sheets = {
        .cluster = writing->cluster, .kind = SHAMIR_RECOVERY, .split = writing->job->split};
    int status;

    sheets.path = path_of(writing, sheets.split.count > 0 ? RESEAL_FOLDER_RECOVERY_SHARES
                                                          : RESEAL_FOLDER_RECOVERY);
    status = share_sheets_write_at(writing->cli, &sheets, made->recovery);
    if (status == EXIT_DONE && made->unlock != NULL) {
        sheets.path = path_of(writing, RESEAL_FOLDER_UNLOCK_SHARES);
        sheets.kind = SHAMIR_UNLOCK;
        sheets.split = (struct share_split){made->unlock_needed, made->unlock_count};
        status = share_sheets_write_at(writing->cli, &sheets, made->unlock);
    }
    if (status == EXIT_DONE && made->so_password != NULL) {
        status = write_password(writing, made->so_password);
    }
    return status == EXIT_DONE ? write_public(writing) : status;
}

int reseal_folder_read_secret(struct cli *cli, const char *folder, struct secret **ret_secret)
{
    bool split = folder_has(folder, RESEAL_FOLDER_RECOVERY_SHARES);
    MEMORY_SCOPED char *path =
        cli_path(folder, split ? RESEAL_FOLDER_RECOVERY_SHARES : RESEAL_FOLDER_RECOVERY);

    if (path == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "reading the recovery secret");
    }
    return split ? share_sheets_read_folder(cli, path, SHAMIR_RECOVERY, ret_secret)
                 : share_sheets_read_file(cli, path, ret_secret);
}

/* ---- the backup ---- */

static enum qh_err put_piece(void *data, struct bytes piece)
{
    struct writing *writing = data;

    writing->status = outfile_new_write(&writing->backup, &writing->cli->output, piece);
    return writing->status == EXIT_DONE ? QH_OK : QH_EIO;
}

static int write_backup(struct writing *writing)
{
    const struct output *output = &writing->cli->output;
    int status =
        outfile_new_begin(&writing->backup, output, path_of(writing, RESEAL_FOLDER_BACKUP));
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = reseal_write(writing->job->reseal, put_piece, writing);
    if (err != QH_OK) {
        return writing->status != EXIT_DONE ? writing->status
                                            : output_fail(output, err, NULL, "sealing the backup");
    }
    status = outfile_new_sync(&writing->backup, output);
    return status == EXIT_DONE ? outfile_new_commit(&writing->backup, output) : status;
}

static int check_unlock(struct writing *writing, const struct restored *result)
{
    SECRET_SCOPED struct secret *secret = NULL;
    int status = share_sheets_read_folder(
        writing->cli, path_of(writing, RESEAL_FOLDER_UNLOCK_SHARES), SHAMIR_UNLOCK, &secret);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = reseal_check_unlock(result, secret);
    return err == QH_OK ? EXIT_DONE : fail_check(writing, err, RESEAL_FOLDER_UNLOCK_SHARES);
}

static int check_backup(struct writing *writing, const struct secret *secret)
{
    const struct backup_source source = {.place = path_of(writing, RESEAL_FOLDER_BACKUP),
                                         .secret = secret};
    SCOPED(backup_input_close) struct backup_input result = {.fd = -1, .copy = -1};
    int status = backup_input_open_source(writing->cli, &source, false, &result);
    enum qh_err err;

    if (status == EXIT_DONE) {
        status = backup_input_load(writing->cli, &result);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = reseal_compare(writing->job->reseal, &result.restored);
    if (err != QH_OK) {
        return fail_check(writing, err, RESEAL_FOLDER_BACKUP);
    }
    status = backup_input_try_restore(writing->cli, &result);
    if (status == EXIT_DONE && writing->made->unlock != NULL) {
        status = check_unlock(writing, &result.restored);
    }
    return status;
}

/* ---- the folder ---- */

static int fill(struct writing *writing, struct backup_input *input,
                const struct secret *like_secret)
{
    SECRET_SCOPED struct secret *secret = NULL;
    int status = write_backup(writing);

    staged_close(&writing->backup);
    restored_close(&input->restored);
    input->restored = (struct restored){.cmk = NULL};
    if (status != EXIT_DONE) {
        return status;
    }
    if (like_secret != NULL) {
        return check_backup(writing, like_secret);
    }
    status = write_secrets(writing);
    if (status == EXIT_DONE) {
        status = reseal_folder_read_secret(writing->cli, writing->part, &secret);
    }
    return status == EXIT_DONE ? check_backup(writing, secret) : status;
}

/* Returns false if another process has the lock. Some file systems have no locks. */
static bool lock_part(const char *part, int *fd)
{
    return folder_open(part, NULL, fd) != QH_OK || flock(*fd, LOCK_EX | LOCK_NB) == 0 ||
           errno != EWOULDBLOCK;
}

/* The name is always the same, because the remains of a killed command open all keys, and must not
 * pile up. Returns 0 or an errno. Owns: close() *fd, which holds the lock. */
static int make_part(const char *folder, char ret_part[PATH_MAX], int *fd)
{
    FD_SCOPED int old_fd = -1;
    size_t length = strlen(folder);

    while (length > 1 && folder[length - 1] == '/') {
        length--;
    }
    if (snprintf(ret_part, PATH_MAX, "%.*s" PART_SUFFIX, (int)length, folder) >= PATH_MAX) {
        return ENAMETOOLONG;
    }
    if (!lock_part(ret_part, &old_fd)) {
        return EBUSY;
    }
    if ((old_fd >= 0 && !folder_remove_tree(ret_part)) || staged_make_folders(ret_part) != 0) {
        return errno;
    }
    return lock_part(ret_part, fd) ? 0 : EBUSY;
}

static int fail_folder(const struct cli *cli, int errnum, const char *folder)
{
    return output_fail(&cli->output, err_from_errno(errnum),
                       errnum == EBUSY ? "another reseal is writing it: wait until that has ended"
                                       : strerror(errnum),
                       "making the folder %s", folder);
}

int reseal_folder_write(struct cli *cli, const struct reseal_job *job, struct backup_input *input,
                        const struct secret *like_secret, const char *folder)
{
    struct writing writing = {.cli = cli,
                              .job = job,
                              .made = reseal_made(job->reseal),
                              .cluster = backup_reader_head(input->reader)->cluster_name,
                              .backup = {.fd = -1}};
    FD_SCOPED int fd = -1;
    int errnum = make_part(folder, writing.part, &fd);
    int status;

    if (errnum != 0) {
        return fail_folder(cli, errnum, folder);
    }
    status = fill(&writing, input, like_secret);
    if (status == EXIT_DONE) {
        errnum = staged_commit_folder(writing.part, folder);
        status = errnum == 0 ? EXIT_DONE : fail_folder(cli, errnum, folder);
    }
    if (status != EXIT_DONE) {
        (void)folder_remove_tree(writing.part);
    }
    return status;
}
