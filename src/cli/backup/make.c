/* Reads a backup from a node and writes it to a file or a pipe. */
#include "cli/backup/make.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/stream.h"
#include "cli/backup/commands.h"
#include "cli/backup/keep.h"
#include "cli/reach/cluster_state.h"
#include "cli/term/newfile.h"
#include "cli/term/progress.h"
#include "crypto/recovery/backup_file.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define KEEP_MAX 100000u
#define NAME_TRIES_MAX 60u
/* The file is synced after so many bytes. A node on the same disk would otherwise commit nothing
 * while the whole file is written. */
#define SYNC_STEP_SIZE (4u << 20)

struct making {
    struct cli *cli;
    const char *control;       /* a node's socket; NULL: through the client's connection */
    char nodes[NODES_MAX][64]; /* nodes to ask without @control, best first */
    unsigned node_count, node; /* @node is the index of the node being asked */
    uint8_t id[16];
    bool local;  /* no majority answers: the backup has what the node has */
    bool closed; /* a partition is still being restored, so the backup may lack its keys */
    struct progress *progress;
    struct staged file;
    int stream; /* the pipe that gets the backup, while @file is in memory; -1: none */
    char *path;
    const char *folder;               /* if @path is in a folder that was named; else NULL */
    char name[BACKUP_KEEP_NAME_ROOM]; /* in @folder */
    char cluster[BACKUP_FILE_NAME_ROOM];
    uint64_t revision, record_count, size;
    char backup[BACKUP_FILE_ID_ROOM]; /* the file's id */
    struct backup_file_head head;
};

/* ---- pages ---- */

static QH_RESULT ask(struct making *making, unsigned node, struct cli_request request,
                     Quadhsm__Response **ret_response, char detail[CONTROL_DETAIL_ROOM])
{
    enum qh_err err;

    if (making->control != NULL) {
        return control_call(making->control, &request.message, NULL, NULL, ret_response, detail);
    }
    request.node = making->nodes[node];
    err = cli_try(making->cli, request, CLI_ANY_RESULT, ret_response);
    if (err != QH_OK) {
        (void)snprintf(detail, CONTROL_DETAIL_ROOM, "%s", quadhsm_error_detail());
    }
    return err;
}

static QH_RESULT ask_page(struct making *making, uint32_t page, Quadhsm__Response **ret_response,
                          char detail[CONTROL_DETAIL_ROOM])
{
    Quadhsm__BackupRead read = {
        .backup = {sizeof making->id, making->id}, .page = page, .local = making->local};

    return ask(making, making->node, CLI_OP(backup_read, &read), ret_response, detail);
}

static int fail_page(struct making *making, enum qh_err err, const char *detail)
{
    const char *node = making->control != NULL ? making->control : making->nodes[making->node];

    if (err == QH_EUNSUPPORTED) {
        detail = "this node runs an older version: upgrade it, or use another node";
    }
    return output_fail(&making->cli->output, err, detail, "reading a backup from %s", node);
}

/* Return true if another node may succeed, for example because this node is unreachable or runs an
 * older version. */
static bool is_elsewhere(enum qh_err err)
{
    return err == QH_EUNSUPPORTED || err == QH_ECONN || err == QH_ETIMEOUT || err == QH_ELOCKED ||
           err == QH_ECONFLICT || err == QH_EBUSY || err == QH_ECANCELED;
}

/* A node gives up the backup of an interrupted command after BACKUP_YIELD_MS. */
#define TURN_WAIT_MS 10000u
#define TURN_PAUSE_MS 500u

/* Without a majority the node's own records are better than no backup. */
static QH_RESULT ask_first(struct making *making, Quadhsm__Response **ret_response,
                           char detail[CONTROL_DETAIL_ROOM])
{
    uint64_t until_ms = clock_monotonic_ms() + TURN_WAIT_MS;
    enum qh_err err;

    for (;;) {
        making->local = false;
        err = ask_page(making, 0, ret_response, detail);
        if (err == QH_ENOQUORUM) {
            making->local = true;
            err = ask_page(making, 0, ret_response, detail);
        }
        if (err == QH_ECONFLICT && making->node + 1 >= making->node_count &&
            clock_monotonic_ms() < until_ms) {
            (void)usleep(TURN_PAUSE_MS * 1000u);
            continue;
        }
        if (!is_elsewhere(err) || making->node + 1 >= making->node_count) {
            return err;
        }
        making->node++;
    }
}

static int write_page(struct making *making, const Quadhsm__BackupPage *page)
{
    char text[PROGRESS_TEXT_ROOM];
    int status = outfile_new_write(&making->file, &making->cli->output, wire_span(page->data));

    if (status == EXIT_DONE && making->size % SYNC_STEP_SIZE + page->data.len >= SYNC_STEP_SIZE) {
        status = outfile_new_sync(&making->file, &making->cli->output);
    }
    making->size += page->data.len;
    (void)snprintf(text, sizeof text, "reading the backup: %" PRIu64 " of %" PRIu64 " records",
                   page->records_done, page->record_count);
    progress_set(making->progress, text);
    return status;
}

/* ---- the file ---- */

static bool is_folder(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

static bool exists(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0;
}

/* A second backup within a second gets the name of the next second. */
static char *path_in_folder(struct making *making)
{
    const char *slash = making->folder[strlen(making->folder) - 1] == '/' ? "" : "/";
    uint64_t now_unix_s = clock_unix_ms() / 1000;
    char *path = NULL;

    for (unsigned i = 0; i < NAME_TRIES_MAX && (path == NULL || exists(path)); i++) {
        free(path);
        backup_keep_name(making->cluster, now_unix_s + i, making->name);
        if (asprintf(&path, "%s%s%s", making->folder, slash, making->name) < 0) {
            return NULL;
        }
    }
    return path;
}

/* A backup for a pipe is first collected in memory. Then a slow reader cannot make the node give
 * the backup up, and the reader gets only a backup that is complete. */
static int begin_file(struct making *making)
{
    const struct output *output = &making->cli->output;

    making->path = making->folder != NULL ? path_in_folder(making)
                                          : strdup(options_argument(&making->cli->options, 0));
    if (making->path == NULL) {
        return output_fail(output, QH_ENOMEM, NULL, "starting");
    }
    if (making->stream < 0) {
        return outfile_new_begin(&making->file, output, making->path);
    }
    making->file = (struct staged){.fd = memfd_create("backup", MFD_CLOEXEC), .path = making->path};
    return making->file.fd >= 0 ? EXIT_DONE
                                : output_fail(output, QH_ESYSTEM, strerror(errno), "starting");
}

static const char *place_name(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard output" : path;
}

static int commit_file(struct making *making)
{
    int errnum;

    if (making->stream < 0) {
        return outfile_new_commit(&making->file, &making->cli->output);
    }
    errnum = stream_copy(making->file.fd, making->stream);
    if (errnum == 0) {
        return EXIT_DONE;
    }
    return output_fail(&making->cli->output, err_from_errno(errnum),
                       errnum == EPIPE ? "broken pipe: its reader ended before it had the whole "
                                         "backup. Discard its copy, and make the backup again"
                                       : strerror(errnum),
                       "writing the backup to %s", place_name(making->path));
}

static enum qh_err read_back(void *data, uint8_t *base, size_t size, size_t *ret_size)
{
    return file_read_full(*(const int *)data, base, size, ret_size) == QH_OK ? QH_OK : QH_EIO;
}

int backup_make_check(const struct output *output, struct staged *file,
                      struct backup_reader **ret_reader)
{
    enum qh_err err = lseek(file->fd, 0, SEEK_SET) == 0 ? QH_OK : QH_EIO;

    if (err == QH_OK) {
        err = backup_reader_new(read_back, &file->fd, ret_reader);
    }
    if (err == QH_OK) {
        err = backup_reader_skim(*ret_reader);
    }
    return err == QH_OK
               ? EXIT_DONE
               : output_fail(output, err,
                             "the written file differs from what the node sent: check the disk",
                             "checking %s", file->path);
}

/* Read the file back, to check that the disk has what the node sealed. */
static int check_file(struct making *making)
{
    struct backup_reader *reader = NULL;
    int status = backup_make_check(&making->cli->output, &making->file, &reader);

    if (status == EXIT_DONE) {
        backup_reader_id(reader, making->backup);
        making->head = *backup_reader_head(reader);
    }
    backup_reader_free(reader);
    return status;
}

/* ---- the command ---- */

static int take_page(struct making *making, const Quadhsm__Response *response, bool first)
{
    const Quadhsm__BackupPage *page = response->backup;
    int status = EXIT_DONE;

    if (response->result_case != CLI_RESULT(BACKUP) ||
        strlen(page->cluster_name) >= sizeof making->cluster) {
        return cli_malformed(making->cli, "reading a backup");
    }
    if (first) {
        (void)snprintf(making->cluster, sizeof making->cluster, "%s", page->cluster_name);
        making->revision = page->revision;
        making->record_count = page->record_count;
        status = making->file.fd < 0 ? begin_file(making) : EXIT_DONE;
    }
    return status == EXIT_DONE ? write_page(making, page) : status;
}

static int read_pages(struct making *making)
{
    int status = EXIT_DONE;
    bool last = false;

    for (uint32_t page = 0; status == EXIT_DONE && !last; page++) {
        char detail[CONTROL_DETAIL_ROOM] = "";
        ANSWER_SCOPED Quadhsm__Response *response = NULL;
        enum qh_err err = page == 0 ? ask_first(making, &response, detail)
                                    : ask_page(making, page, &response, detail);

        if (err != QH_OK) {
            return fail_page(making, err, detail);
        }
        status = take_page(making, response, page == 0);
        last = status == EXIT_DONE && response->backup->last;
    }
    return status;
}

/* Tell the cluster that the backup is safe. The backup is good even if this fails. A backup that no
 * majority has confirmed may lack keys, so it does not count. */
static bool record(struct making *making)
{
    char detail[CONTROL_DETAIL_ROOM] = "";
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__BackupDone done = {.revision = making->revision};
    unsigned tries = 0;
    enum qh_err err;

    if (making->local || (making->stream >= 0 && stream_is_null(making->stream))) {
        return false;
    }
    do {
        err = ask(making, making->node + tries++, CLI_OP(backup_done, &done), &response, detail);
    } while (is_elsewhere(err) && making->node + tries < making->node_count);
    if (err != QH_OK && err != QH_EUNSUPPORTED) { /* older nodes record no backups */
        (void)fprintf(making->cli->output.err,
                      "quadhsm: warning: the backup is complete, but the cluster has not recorded "
                      "it: %s\n",
                      err_message(err));
    }
    return err == QH_OK;
}

static void say_done(struct making *making, bool recorded)
{
    const struct output *output = &making->cli->output;
    unsigned keep = options_number(&making->cli->options, "keep", 0);
    char key_id[RECOVERY_ID_ROOM];
    json_t *removed;

    recovery_id_text(making->head.key_id, key_id);
    output_say(output, "%s has %" PRIu64 " records of revision %" PRIu64 " in %" PRIu64 " bytes",
               place_name(making->path), making->record_count, making->revision, making->size);
    output_say(output, "only the recovery secret %s opens it", key_id);
    output_say(output, "backup %s is %s", making->backup,
               making->head.is_signed
                   ? "signed with the cluster's audit key"
                   : "unsigned, because the cluster does not store format 8 yet");
    if (making->local) {
        (void)fprintf(output->err,
                      "quadhsm: warning: no majority of the voters answers, so changes "
                      "that this node does not have are missing\n");
    }
    if (making->closed) {
        cli_notice(making->cli, "a partition is still being restored: keep the earlier backups");
    }
    removed = keep > 0 && !making->local && !making->closed
                  ? backup_keep_newest(output, making->folder, &making->head, making->name, keep)
                  : json_array();
    output_json_only(
        output,
        json_pack("{s:o, s:o, s:I, s:I, s:I, s:s, s:b, s:b, s:o, s:s, s:b}", "file",
                  cli_json_text(making->path), "cluster", cli_json_text(making->cluster),
                  "revision", (json_int_t)making->revision, "records",
                  (json_int_t)making->record_count, "size", (json_int_t)making->size,
                  "recovery_key", key_id, "confirmed", !making->local, "recorded", recorded,
                  "removed", removed, "backup", making->backup, "signed", making->head.is_signed));
}

static int make(struct making *making)
{
    int status = read_pages(making);

    status = status == EXIT_DONE ? outfile_new_sync(&making->file, &making->cli->output) : status;
    status = status == EXIT_DONE ? check_file(making) : status;
    status = status == EXIT_DONE ? commit_file(making) : status;
    progress_end(making->progress);
    making->progress = NULL;
    if (status == EXIT_DONE) {
        say_done(making, record(making));
    }
    return status;
}

/* List the nodes to ask, starting with the node that answered. That node is the leader, if there is
 * one, and so has the newest records. Closed partitions are noted before the backup begins, because
 * a restore may end meanwhile. With --control, reading the backup reports a node's failure. */
static int survey_cluster(struct making *making)
{
    char detail[CONTROL_DETAIL_ROOM] = "";
    Quadhsm__ClusterStatus empty = {0};
    const Quadhsm__ClusterState *state;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;

    if (making->control == NULL) {
        int status = cluster_state_get(making->cli, "the cluster's state", &response);

        if (status != EXIT_DONE) {
            return status;
        }
    } else if (ask(making, 0, CLI_OP(cluster_status, &empty), &response, detail) != QH_OK ||
               response->result_case != CLI_RESULT(CLUSTER)) {
        return EXIT_DONE;
    }
    state = response->cluster;
    for (size_t i = 0; i < state->n_partitions; i++) {
        making->closed = making->closed || state->partitions[i]->incomplete;
    }
    for (size_t i = 0; making->control == NULL && i < 2 * state->n_nodes; i++) {
        const Quadhsm__ClusterNode *node = state->nodes[i % state->n_nodes];

        if (node->self == (i < state->n_nodes) &&
            node_kind_has_master_key(wire_kind(&node->base)) && making->node_count < NODES_MAX) {
            (void)snprintf(making->nodes[making->node_count++], sizeof making->nodes[0], "%s",
                           node->node);
        }
    }
    return EXIT_DONE;
}

/* If the backup goes to standard output, all messages go to standard error. */
static int open_stream(struct making *making, const char *path)
{
    struct output *output = &making->cli->output;

    if (outfile_open_stream(output, path, &making->stream) != EXIT_DONE) {
        return EXIT_FAILED;
    }
    if (isatty(making->stream) == 1) {
        return output_misuse(output,
                             "a backup is not written to a terminal: name a file, or use a pipe");
    }
    if (stream_is_null(making->stream)) {
        return EXIT_DONE;
    }
    if (stream_is_same(making->stream, STDERR_FILENO)) {
        return output_misuse(output, "messages would damage the backup, because standard error "
                                     "goes to the same place: remove 2>&1");
    }
    if (stream_is_same(making->stream, STDOUT_FILENO)) {
        output->out = output->err;
    }
    return EXIT_DONE;
}

static int choose_place(struct making *making, const char *path)
{
    const struct output *output = &making->cli->output;
    bool stream = stream_is_named(path);
    bool removes = options_number(&making->cli->options, "keep", 0) > 0;

    if (path[0] == '\0') {
        return output_misuse(output, "name the file or folder for the backup");
    }
    making->folder = !stream && is_folder(path) ? path : NULL;
    if (removes && making->folder != NULL) {
        /* Another user's link could lead to backups that were meant to stay. */
        const char *why = outfile_explain_foreign(path);

        if (why != NULL) {
            return output_fail(output, QH_EPERM, why, "using --keep in %s", path);
        }
    }
    if (removes && making->folder == NULL) {
        return output_misuse(output,
                             "--keep removes older files from a folder, but %s is not a folder",
                             place_name(path));
    }
    if (stream) {
        return open_stream(making, path);
    }
    return making->folder == NULL && exists(path)
               ? output_fail(output, QH_EEXIST,
                             "it exists already, and nothing is overwritten: name another file",
                             "%s", path)
               : EXIT_DONE;
}

int backup_make_run(struct cli *cli)
{
    struct making making = {.cli = cli,
                            .control = options_text(&cli->options, "control"),
                            .file = {.fd = -1},
                            .stream = -1};
    int status = choose_place(&making, options_argument(&cli->options, 0));

    cli->output.local = making.control != NULL;
    randombytes_buf(making.id, sizeof making.id);
    status = status == EXIT_DONE ? survey_cluster(&making) : status;
    if (status == EXIT_DONE) {
        making.progress = progress_begin(&cli->output, true, "reading the backup");
        status = make(&making);
    }
    staged_close(&making.file);
    free(making.path);
    fd_close(&making.stream);
    return status;
}

int backup_make_into(struct cli *cli, const struct staged *file, struct backup_made *ret_made)
{
    struct making making = {.cli = cli,
                            .control = options_maybe_text(&cli->options, "control"),
                            .file = *file,
                            .stream = -1};
    int status = survey_cluster(&making);

    if (status != EXIT_DONE) {
        return status;
    }
    randombytes_buf(making.id, sizeof making.id);
    making.progress = progress_begin(&cli->output, true, "reading the backup");
    status = read_pages(&making);
    progress_end(making.progress);
    if (status == EXIT_DONE) {
        status = check_file(&making);
    }
    *ret_made = (struct backup_made){.head = making.head};
    if (making.local) {
        ret_made->doubt = "no majority of the voters answers, so the backup may lack changes";
    } else if (making.closed) {
        ret_made->doubt = "a partition is still being restored, so the backup may lack its keys";
    }
    return status;
}

const struct option_spec backup_make_options[] = {
    OPT_NUMBER("keep", "N", 1, KEEP_MAX,
               "remove all but the newest N backups of this cluster from the folder"),
    OPT_TEXT("control", "PATH", "ask this node on its control socket, without a client"),
    OPT_END,
};
