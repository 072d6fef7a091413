/* Reads a backup from a file or a pipe. */
#include "cli/shares/backup_input.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/stream.h"
#include "base/paste.h"
#include "base/text.h"
#include "cli/shares/share_input.h"
#include "hsm/formats.h"

#define PHRASE_ROOM 320u

/* ---- the bytes ---- */

static enum qh_err read_bytes(void *data, uint8_t *base, size_t size, size_t *ret_size)
{
    struct backup_input *input = data;

    if (file_read_full(input->fd, base, size, ret_size) != QH_OK) {
        input->errnum = errno;
        return QH_EIO;
    }
    return input->copy < 0 || file_write_all(input->copy, (struct bytes){base, *ret_size}) == QH_OK
               ? QH_OK
               : QH_ENOMEM;
}

static const char *name_of(const struct backup_input *input)
{
    return strcmp(input->path, "-") == 0 ? "standard input" : input->path;
}

static int fail(struct cli *cli, const struct backup_input *input, enum qh_err err)
{
    const char *problem = input->restored.problem;
    char id[RECOVERY_ID_ROOM], detail[256];

    if (problem == NULL && err == QH_ECORRUPT && input->reader != NULL) {
        problem = backup_reader_problem(input->reader);
    }
    if (problem != NULL) {
        (void)snprintf(detail, sizeof detail, "the backup is damaged: %s: %s", problem,
                       strcmp(problem, BACKUP_READER_PADDED) == 0 ? "remove any padding"
                                                                  : "use another backup");
        return output_fail(&cli->output, err, detail, "%s", name_of(input));
    }
    switch ((int)err) {
    case QH_EMALFORMED:
        return output_fail(&cli->output, err, "it is no backup, or is packed", "%s",
                           name_of(input));
    case QH_EVERSION:
        return output_fail(&cli->output, err, "a newer version wrote it: use that version", "%s",
                           name_of(input));
    case QH_EPIN:
        recovery_id_text(backup_reader_head(input->reader)->key_id, id);
        (void)snprintf(detail, sizeof detail, "the recovery secret %s opens this file", id);
        return output_fail(&cli->output, QH_EPERM, detail,
                           "opening %s with another recovery secret", name_of(input));
    default:
        return output_fail(&cli->output, err,
                           err == QH_EIO        ? strerror(input->errnum)
                           : err == QH_ECORRUPT ? "the backup is damaged: use another backup"
                                                : NULL,
                           "reading %s", name_of(input));
    }
}

/* ---- standard input ---- */

static bool is_standard_input(const char *path)
{
    return path != NULL && stream_descriptor(path, STDIN_FILENO) == STDIN_FILENO;
}

/* Returns the name of an option that also wants standard input, or NULL. The recovery secret can be
 * typed on a @terminal instead. */
static const char *find_rival(const struct options *options, bool terminal)
{
    static const char *const names[] = {"password-file", "passphrase-file", "user-key"};
    const char *path;

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (is_standard_input(options_maybe_text(options, names[i]))) {
            return names[i];
        }
    }
    for (unsigned i = 0; !terminal && (path = options_many(options, "recovery", i)) != NULL; i++) {
        if (is_standard_input(path)) {
            return "recovery";
        }
    }
    return NULL;
}

/* Nothing else may read from the backup's descriptor. */
static int replace_standard_input(struct cli *cli)
{
    int fd = open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NOCTTY);
    const char *rival = find_rival(&cli->options, fd >= 0);

    if (fd >= 0) {
        (void)dup2(fd, STDIN_FILENO);
        (void)close(fd);
    }
    return rival == NULL ? EXIT_DONE
                         : output_misuse(&cli->output,
                                         "the backup and --%s cannot both come from standard "
                                         "input: name a file for one of them",
                                         rival);
}

/* ---- the origin ---- */

static int read_trusted(struct cli *cli, struct backup_input *input)
{
    const char *text = options_maybe_text(&cli->options, "public-key");

    input->has_trusted = text != NULL;
    if (text != NULL && paste_id(text, input->trusted, AUDIT_PUBLIC_SIZE) != AUDIT_PUBLIC_SIZE) {
        return output_misuse(
            &cli->output,
            "--public-key needs 64 hexadecimal digits: `quadhsm audit key` prints it");
    }
    return EXIT_DONE;
}

static const uint8_t *trusted_of(const struct backup_input *input)
{
    return input->has_trusted ? input->trusted : NULL;
}

/* The message for a secret of another cluster has the file's key, because an owner who uses one
 * secret for several clusters may have no other copy of that key. */
static int fail_foreign(struct cli *cli, const struct backup_input *input)
{
    char key[2 * AUDIT_PUBLIC_SIZE + 1], detail[PHRASE_ROOM];

    if (input->has_trusted) {
        (void)snprintf(detail, sizeof detail, "%s",
                       input->secret == NULL && backup_reader_signer(input->reader) == NULL
                           ? "the backup is unsigned, so only the secret can prove its origin: add "
                             "--recovery FILE"
                           : "the cluster with this audit key did not make the backup: use another "
                             "backup");
    } else {
        cli_hex(input->restored.audit_key, AUDIT_PUBLIC_SIZE, key, sizeof key);
        (void)snprintf(
            detail, sizeof detail,
            "the cluster of this recovery secret did not make the backup, so it may be "
            "forged: use another backup. If you gave the secret to a second cluster, and "
            "its audit key is %s, repeat this with --public-key",
            key);
    }
    return output_fail(&cli->output, QH_ESIGNATURE, detail, "%s", name_of(input));
}

int backup_input_check_maker(struct cli *cli, struct backup_input *input,
                             const uint8_t audit_key[AUDIT_PUBLIC_SIZE])
{
    input->origin = backup_origin_judge(input->restored.audit_key, audit_key, NULL);
    return backup_origin_is_proved(input->origin)
               ? EXIT_DONE
               : output_fail(&cli->output, QH_ESIGNATURE,
                             "this cluster did not make the backup: use another backup", "%s",
                             name_of(input));
}

void backup_input_say_origin(const struct output *output, const struct backup_input *input)
{
    bool is_signed = backup_reader_head(input->reader)->is_signed;
    const char *origin = "its origin is NOT proved: add --public-key KEY, the key of `quadhsm "
                         "audit key`";
    char id[BACKUP_FILE_ID_ROOM];

    if (input->origin == BACKUP_ORIGIN_BY_KEY) {
        origin = "the audit key proves its origin";
    } else if (input->origin == BACKUP_ORIGIN_BY_SECRET) {
        origin = "the recovery secret proves its origin";
    } else if (!is_signed && input->secret == NULL) {
        origin = "its origin is NOT proved";
    }
    backup_reader_id(input->reader, id);
    output_say(output, "backup %s is %s, and %s", id, is_signed ? "signed" : "unsigned", origin);
}

void backup_input_add_origin(json_t *json, const struct backup_input *input)
{
    char id[BACKUP_FILE_ID_ROOM];

    backup_reader_id(input->reader, id);
    (void)json_object_set_new(json, "backup", json_string(id));
    (void)json_object_set_new(json, "signed",
                              json_boolean(backup_reader_head(input->reader)->is_signed));
    (void)json_object_set_new(json, "origin_proved",
                              json_boolean(backup_origin_is_proved(input->origin)));
}

/* ---- reading ---- */

int backup_input_open_source(struct cli *cli, const struct backup_source *source, bool copy,
                             struct backup_input *ret_input)
{
    struct backup_input *input = ret_input;
    const char *path = source->place;
    int status;
    enum qh_err err;

    *input = (struct backup_input){
        .path = path, .fd = stream_open(path, STDIN_FILENO, O_RDONLY), .copy = -1};
    if (input->fd < 0) {
        return output_fail(&cli->output, err_from_errno(errno), strerror(errno), "opening %s",
                           name_of(input));
    }
    if (isatty(input->fd) == 1) {
        return output_misuse(&cli->output,
                             "a backup is not read from a terminal: name a file, or use a pipe");
    }
    status = read_trusted(cli, input);
    if (status == EXIT_DONE && is_standard_input(path)) {
        status = replace_standard_input(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    /* A file that is read from its start needs no copy. */
    if (copy && lseek(input->fd, 0, SEEK_CUR) != 0) {
        input->copy = memfd_create("backup", MFD_CLOEXEC);
        if (input->copy < 0) {
            return output_fail(&cli->output, QH_ESYSTEM, strerror(errno), "starting");
        }
    }
    err = backup_reader_new(read_bytes, input, &input->reader);
    if (err != QH_OK) {
        return fail(cli, input, err);
    }
    if (source->cluster != NULL &&
        strcmp(backup_reader_head(input->reader)->cluster_name, source->cluster) != 0) {
        return output_fail(&cli->output, QH_EREFUSED, "use another backup",
                           "%s is a backup of cluster %s, not of %s", name_of(input),
                           backup_reader_head(input->reader)->cluster_name, source->cluster);
    }
    return EXIT_DONE;
}

int backup_input_open(struct cli *cli, bool copy, struct backup_input *ret_input)
{
    const struct backup_source source = {.place = options_argument(&cli->options, 0)};

    return backup_input_open_source(cli, &source, copy, ret_input);
}

void backup_input_close(struct backup_input *input)
{
    restored_close(&input->restored);
    secret_free(input->secret);
    backup_reader_free(input->reader);
    fd_close(&input->fd);
    fd_close(&input->copy);
}

int backup_input_skim(struct cli *cli, struct backup_input *input)
{
    const struct backup_file_head *head = backup_reader_head(input->reader);
    enum qh_err err = backup_reader_skim(input->reader);

    if (err == QH_OK && head->format > formats_current()) {
        err = QH_EVERSION;
    }
    if (err == QH_OK) {
        input->restored.problem = backup_origin_check_head(head);
        err = input->restored.problem == NULL ? QH_OK : QH_ECORRUPT;
    }
    if (err != QH_OK) {
        return fail(cli, input, err);
    }
    input->origin =
        backup_origin_judge(backup_reader_signer(input->reader), trusted_of(input), NULL);
    return input->origin == BACKUP_ORIGIN_FOREIGN ? fail_foreign(cli, input) : EXIT_DONE;
}

int backup_input_load(struct cli *cli, struct backup_input *input)
{
    int status = share_input_recovery(cli, &input->secret);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = restored_read(&input->restored, input->reader, input->secret, clock_unix_ms());
    return err == QH_OK ? EXIT_DONE : fail(cli, input, err);
}

int backup_input_rehearse(struct cli *cli, struct backup_input *input)
{
    static const struct directory_node stand_in = {.raft_id = 1, .name = "restored"};
    int status = backup_input_load(cli, input);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    if (restored_judge(&input->restored, trusted_of(input), input->secret) != QH_OK) {
        return fail_foreign(cli, input);
    }
    input->origin = input->restored.origin;
    for (unsigned i = 0; i < input->restored.directory->partition_count; i++) {
        if (input->restored.directory->partitions[i].incomplete) {
            cli_notice(cli,
                       "partition %s was still being restored, so this backup may lack keys of it: "
                       "keep the earlier backup",
                       input->restored.directory->partitions[i].name);
        }
    }
    err = restored_found(&input->restored, &stand_in, clock_unix_ms() / 1000);
    return err == QH_OK ? EXIT_DONE : fail(cli, input, err);
}

QH_RESULT backup_input_hand_over(struct backup_input *input, char ret_path[BACKUP_INPUT_PATH_ROOM])
{
    int fd = input->copy >= 0 ? input->copy : input->fd;

    restored_close(&input->restored);
    input->restored = (struct restored){.cmk = NULL};
    (void)snprintf(ret_path, BACKUP_INPUT_PATH_ROOM, "/dev/fd/%d", fd);
    return lseek(fd, 0, SEEK_SET) == 0 && fcntl(fd, F_SETFD, 0) == 0 ? QH_OK : QH_ESYSTEM;
}

/* ---- what is left out ---- */

void backup_input_note(json_t *phrases, const char *format, ...)
{
    char phrase[PHRASE_ROOM];

    TEXT_FORMAT(phrase, sizeof phrase, format);
    (void)json_array_append_new(phrases, cli_json_text(phrase));
}

json_t *backup_input_left_out(const struct backup_input *input)
{
    const struct restored_left_out *left_out = &input->restored.left_out;
    const struct {
        uint64_t count;
        const char *noun, *rest;
    } rows[] = {
        {left_out->nodes, "old node", "with the usage logs, which are not in a backup"},
        {left_out->join_tokens, "join token", "for the old cluster"},
        {left_out->approvals, "approval", "that may have been used since"},
        {left_out->damaged_records, "damaged record", "of partitions, users or clients"},
        {left_out->damaged_objects, "damaged object", "in partitions"},
    };
    json_t *phrases = json_array();

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].count > 0) {
            backup_input_note(phrases, "%" PRIu64 " %s%s %s", rows[i].count, rows[i].noun,
                              rows[i].count == 1 ? "" : "s", rows[i].rest);
        }
    }
    return phrases;
}

void backup_input_say(const struct output *output, const char *lead, const json_t *phrases)
{
    for (size_t i = 0; i < json_array_size(phrases); i++) {
        output_say(output, "%s: %s", lead, json_string_value(json_array_get(phrases, i)));
    }
}
