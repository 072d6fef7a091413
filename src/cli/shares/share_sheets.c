/* Writes and reads the files that hold shares. */
#include "cli/shares/share_sheets.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/os/staged.h"
#include "base/text.h"
#include "cli/core/outfile.h"
#include "cli/reach/cluster_state.h"
#include "cli/term/newfile.h"
#include "crypto/recovery/backup_file.h"

#define HEAD_ROOM 768u
#define CLUSTER_ROOM 128u

int share_sheets_numbers(struct cli *cli, unsigned *ret_needed, unsigned *ret_count)
{
    unsigned needed = options_number(&cli->options, "need", 0);
    unsigned count = options_number(&cli->options, "of", 0);

    if ((needed == 0) != (count == 0)) {
        return output_misuse(&cli->output, "shares need both numbers: --need M --of N");
    }
    if (needed > count) {
        return output_misuse(&cli->output, "%u shares cannot be needed if there are %u", needed,
                             count);
    }
    *ret_needed = needed;
    *ret_count = count;
    return EXIT_DONE;
}

/* Get the cluster's name as the sheets have it. */
static int ask_cluster(struct cli *cli, char ret_name[CLUSTER_ROOM])
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = cluster_state_get(cli, "the cluster's name", &response);

    if (status == EXIT_DONE) {
        const char *name = response->cluster->cluster_name;

        output_safe(name, strnlen(name, BACKUP_FILE_NAME_ROOM - 1), ret_name, CLUSTER_ROOM);
    }
    return status;
}

/* Write the lines of a secret below the comment @head, which explains them. */
static int write_sheet(struct cli *cli, const char *path, const char *head,
                       const struct secret *lines)
{
    SCOPED(staged_close) struct staged file = {.fd = -1};
    int status = outfile_new_begin(&file, &cli->output, path);

    if (status == EXIT_DONE) {
        status = outfile_new_write(&file, &cli->output, text_bytes(head));
    }
    if (status == EXIT_DONE) {
        status = outfile_new_write(&file, &cli->output, cli_span(lines));
    }
    if (status == EXIT_DONE) {
        status = outfile_new_sync(&file, &cli->output);
    }
    return status == EXIT_DONE ? outfile_new_commit(&file, &cli->output) : status;
}

static int write_whole(struct cli *cli, const struct share_sheets *sheets,
                       const struct secret *secret)
{
    SECRET_SCOPED struct secret *lines = NULL;
    uint8_t public[RECOVERY_PUBLIC_SIZE], id[RECOVERY_ID_SIZE];
    char head[HEAD_ROOM], key_id[RECOVERY_ID_ROOM];
    enum qh_err err = recovery_write(secret, &lines);

    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, "making the recovery secret");
    }
    recovery_public(secret, public);
    recovery_id(public, id);
    recovery_id_text(id, key_id);
    (void)snprintf(
        head, sizeof head,
        "# Recovery secret %s of the Quadhsm cluster %s\n"
        "# Only this secret opens the cluster's backups. Print it or copy it to a safe place,\n"
        "# then delete this file. No node has a copy.\n",
        key_id, sheets->cluster);
    return write_sheet(cli, sheets->path, head, lines);
}

/* The caller frees the result, which is NULL if memory runs out. */
static char *path_of(const char *folder, unsigned number)
{
    char *path;

    return asprintf(&path, "%s/share-%u.txt", folder, number) >= 0 ? path : NULL;
}

static void write_head(char ret_head[HEAD_ROOM], const struct shamir_head *head, unsigned count,
                       const char *cluster)
{
    bool unlocks = head->kind == SHAMIR_UNLOCK;
    char id[RECOVERY_ID_ROOM];

    recovery_id_text(head->id, id);
    (void)snprintf(ret_head, HEAD_ROOM,
                   "# Share %u of %u of the %s %s of the Quadhsm cluster %s\n"
                   "# Any %u of these shares together %s\n"
                   "# Print this share or copy it to a safe place of its own, then delete the "
                   "file.\n"
                   "# No node has a copy.\n",
                   head->number, count, unlocks ? "unlock secret" : "recovery secret", id, cluster,
                   head->needed,
                   unlocks ? "unlock a node: quadhsm node unlock --share FILE"
                           : "open the cluster's backups: --recovery FILE, once for each share");
}

static int write_share(struct cli *cli, const struct share_sheets *sheets,
                       const struct secret *share)
{
    SECRET_SCOPED struct secret *lines = NULL;
    struct shamir_head head = {.number = 0};
    char text[HEAD_ROOM];
    MEMORY_SCOPED char *path = NULL;
    enum qh_err err = shamir_look(cli_span(share), &head);

    if (err == QH_OK) {
        err = shamir_write(share, &lines);
    }
    path = path_of(sheets->path, head.number);
    if (err != QH_OK || path == NULL) {
        return output_fail(&cli->output, err != QH_OK ? err : QH_ENOMEM, NULL, "making the shares");
    }
    write_head(text, &head, sheets->split.count, sheets->cluster);
    return write_sheet(cli, path, text, lines);
}

static void remove_shares(const char *folder)
{
    for (unsigned i = 1; i <= SHAMIR_SHARES_MAX; i++) {
        MEMORY_SCOPED char *path = path_of(folder, i);

        (void)(path != NULL && unlink(path));
    }
    (void)rmdir(folder);
}

static int write_shares(struct cli *cli, const struct share_sheets *sheets,
                        const struct secret *secret)
{
    const char *folder = sheets->path;
    unsigned count = sheets->split.count;
    struct secret *shares[SHAMIR_SHARES_MAX] = {NULL};
    enum qh_err err = shamir_make(sheets->kind, secret, sheets->split.needed, count, shares);
    int status = EXIT_DONE;

    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, "making the shares");
    }
    if (staged_make_folders(folder) != 0) {
        status = output_fail(
            &cli->output, err_from_errno(errno),
            errno == EEXIST
                ? "it exists already, and nothing is overwritten: name another folder with --out"
                : strerror(errno),
            "making the folder %s", folder);
    } else {
        /* The first share is written last, so it shows that the folder is complete. */
        for (unsigned i = count; i > 0 && status == EXIT_DONE; i--) {
            status = write_share(cli, sheets, shares[i - 1]);
        }
        if (status != EXIT_DONE) {
            remove_shares(folder);
        }
    }
    for (unsigned i = 0; i < count; i++) {
        secret_free(shares[i]);
    }
    return status;
}

int share_sheets_write_at(struct cli *cli, const struct share_sheets *sheets,
                          const struct secret *secret)
{
    return sheets->split.count > 0 ? write_shares(cli, sheets, secret)
                                   : write_whole(cli, sheets, secret);
}

int share_sheets_write(struct cli *cli, enum shamir_kind kind, const struct secret *secret,
                       unsigned needed, unsigned count)
{
    char cluster[CLUSTER_ROOM];
    const struct share_sheets sheets = {
        options_text(&cli->options, "out"), cluster, kind, {needed, count}};
    int status = ask_cluster(cli, cluster);

    return status == EXIT_DONE ? share_sheets_write_at(cli, &sheets, secret) : status;
}

/* The results are those of share_input_next(). */
static int read_sheet(struct cli *cli, const char *path, struct secret **ret_share,
                      struct secret **ret_whole)
{
    SCOPED(share_input_close) struct share_input input;
    int status = share_input_open(cli, path, &input);

    return status == EXIT_DONE ? share_input_next(cli, &input, ret_share, ret_whole) : status;
}

int share_sheets_read_file(struct cli *cli, const char *path, struct secret **ret_secret)
{
    SECRET_SCOPED struct secret *share = NULL;
    int status = read_sheet(cli, path, &share, ret_secret);

    return status != EXIT_DONE || *ret_secret != NULL
               ? status
               : output_fail(&cli->output, QH_EMALFORMED, "it has no recovery secret", "%s", path);
}

static int read_share(struct cli *cli, const char *folder, unsigned number, enum shamir_kind kind,
                      struct shamir_set *set)
{
    MEMORY_SCOPED char *path = path_of(folder, number);
    SECRET_SCOPED struct secret *share = NULL;
    SECRET_SCOPED struct secret *whole = NULL;
    const char *detail = "it has no share";
    enum qh_err err = QH_EMALFORMED;
    int status;

    if (path == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "reading the shares");
    }
    status = read_sheet(cli, path, &share, &whole);
    if (status == EXIT_DONE && share != NULL) {
        err = shamir_set_add(set, kind, cli_span(share), &detail);
    }
    return status != EXIT_DONE || err == QH_OK
               ? status
               : output_fail(&cli->output, err, detail, "reading %s", path);
}

static bool is_missing(const char *folder, unsigned number)
{
    MEMORY_SCOPED char *path = path_of(folder, number);

    return path != NULL && access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

/* The cluster and its officers are told the numbers of the options, so these must be true. */
static int check_numbers(struct cli *cli, unsigned needed)
{
    unsigned wanted = options_number(&cli->options, "of", 0);
    unsigned count = 0, first_missing = 0;
    char detail[200];

    for (unsigned i = SHAMIR_SHARES_MAX; i > 0; i--) {
        if (is_missing(options_text(&cli->options, "out"), i)) {
            first_missing = i;
        } else {
            count++;
        }
    }
    if (needed == options_number(&cli->options, "need", 0) && count == wanted &&
        (first_missing == 0 || first_missing > count)) {
        return EXIT_DONE;
    }
    (void)snprintf(detail, sizeof detail,
                   "it has %u shares, of which %u are needed: give --need and --of as in the first "
                   "call, and keep all files until the command has finished",
                   count, needed);
    return output_fail(&cli->output, QH_EINVAL, detail, "continuing with %s",
                       options_text(&cli->options, "out"));
}

int share_sheets_fail_foreign(struct cli *cli)
{
    return output_fail(&cli->output, QH_EINVAL,
                       "it was made for another cluster, whose keepers know it: give a new name "
                       "with --out, and leave --again out",
                       "continuing with %s", options_text(&cli->options, "out"));
}

/* Only the first line of a share tells its cluster, and only by the name. */
static int check_cluster(struct cli *cli)
{
    static const char before[] = " of the Quadhsm cluster ";
    MEMORY_SCOPED char *path = path_of(options_text(&cli->options, "out"), 1);
    char cluster[CLUSTER_ROOM], line[HEAD_ROOM];
    const char *named =
        path != NULL && file_read_line(path, line, sizeof line) ? strstr(line, before) : NULL;
    int status = ask_cluster(cli, cluster);

    if (status == EXIT_DONE && named != NULL && strcmp(named + strlen(before), cluster) != 0) {
        status = share_sheets_fail_foreign(cli);
    }
    explicit_bzero(line, sizeof line);
    return status;
}

/* Also the shares that are not needed now must be intact. */
int share_sheets_read_folder(struct cli *cli, const char *folder, enum shamir_kind kind,
                             struct secret **ret_secret)
{
    SCOPED(shamir_set_close) struct shamir_set set = {0};
    enum qh_err err;

    for (unsigned i = 1; i <= SHAMIR_SHARES_MAX; i++) {
        int status = is_missing(folder, i) ? EXIT_DONE : read_share(cli, folder, i, kind, &set);

        if (status != EXIT_DONE) {
            return status;
        }
    }
    if (shamir_set_missing(&set) > 0) {
        return output_fail(&cli->output, QH_ENOTFOUND,
                           "it has too few shares: put more of them back", "reading %s", folder);
    }
    err = shamir_set_join(&set, ret_secret);
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&cli->output, err == QH_EPIN ? QH_ECORRUPT : err, NULL,
                                      "putting the shares of %s together", folder);
}

int share_sheets_read(struct cli *cli, enum shamir_kind kind, struct secret **ret_secret)
{
    const char *out = options_text(&cli->options, "out");
    SCOPED(shamir_set_close) struct shamir_set set = {0};
    int status;

    if (options_number(&cli->options, "of", 0) == 0) {
        return share_sheets_read_file(cli, out, ret_secret);
    }
    if (is_missing(out, 1)) {
        return output_fail(
            &cli->output, QH_ENOTFOUND,
            "the file is not there; if the command was interrupted before it wrote this file, the "
            "cluster has not changed: run it with a new folder and without --again",
            "%s/share-1.txt", out);
    }
    status = check_cluster(cli);
    if (status == EXIT_DONE) {
        status = read_share(cli, out, 1, kind, &set);
    }
    if (status == EXIT_DONE) {
        status = check_numbers(cli, set.head.needed);
    }
    return status == EXIT_DONE ? share_sheets_read_folder(cli, out, kind, ret_secret) : status;
}

int share_sheets_check(const struct cli *cli)
{
    return options_flag(&cli->options, "again")
               ? EXIT_DONE
               : outfile_check_name(cli, "nothing is overwritten: give another name with --out, or "
                                         "add --again to finish the command that wrote it");
}

static bool is_refusal(enum qh_err err)
{
    return err == QH_EEXIST || err == QH_EPERM || err == QH_EREFUSED || err == QH_EUNSUPPORTED ||
           err == QH_ENOQUORUM;
}

int share_sheets_fail(struct cli *cli, enum qh_err err, const char *what)
{
    const char *out = options_text(&cli->options, "out");
    char text[HEAD_ROOM];
    const struct cli_advice advice[] = {{err, text}, {QH_OK, NULL}};
    int status;

    if (is_refusal(err) && !options_flag(&cli->options, "again")) {
        remove_shares(out);
        (void)unlink(out);
        return cli_fail(cli, (int)err, "%s", what);
    }
    (void)snprintf(
        text, sizeof text,
        err == QH_EAPPROVAL
            ? "keep %.200s. When officers have approved it, run the same command with --again"
            : "keep %.200s, because the cluster may depend on it. To finish, run the same "
              "command with --again",
        out);
    cli->advice = advice;
    status = cli_fail(cli, (int)err, "%s", what);
    cli->advice = NULL;
    return status;
}
