/* Works on a destination in child processes. See destination.h.
 *
 * A child has temporary files as its output and for its errors. The parent shares the offset of
 * the file that is transferred, and so sees whether the child makes progress. */
#include "cli/offsite/destination.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/arguments.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/process.h"
#include "base/os/staged.h"
#include "base/scoped.h"
#include "base/text.h"
#include "config/deploy_backups.h"

#define BLOCK_SIZE (1u << 20)
#define LIST_SIZE_MAX (64u << 20)
#define LOG_TAIL_SIZE 4096
/* Exit statuses of rclone. The children for folders use them in the same way. */
#define STATUS_NO_FOLDER 3
#define STATUS_NO_FILE 4
#define STATUS_EXISTS 64 /* only of a folder */

struct task {
    bool (*in_folder)(const struct task *task); /* false: see errno */
    struct arguments rclone;
    const char *name; /* NULL: the destination itself */
    const char *path;
    uint64_t size;
    int input; /* -1: none */
    int output, log;
};

__attribute__((format(printf, 3, 4))) static enum qh_err
fail(struct destination *destination, enum qh_err err, const char *format, ...)
{
    TEXT_FORMAT(destination->problem, sizeof destination->problem, format);
    text_make_printable(destination->problem);
    return err;
}

/* ---- a folder, in the child ---- */

static bool copy_bytes(int from, int to, uint64_t size_max)
{
    static uint8_t block[BLOCK_SIZE];
    size_t size = 1;

    for (uint64_t left = size_max; left > 0 && size > 0; left -= size) {
        if (file_read_full(from, block, left < BLOCK_SIZE ? left : BLOCK_SIZE, &size) != QH_OK ||
            file_write_all(to, (struct bytes){block, size}) != QH_OK) {
            return false;
        }
    }
    return true;
}

static enum qh_err print_name(void *output, int dir_fd, const char *name)
{
    struct stat status;

    if (strchr(name, '\n') != NULL || fstatat(dir_fd, name, &status, 0) != 0 ||
        !S_ISREG(status.st_mode)) {
        return QH_OK;
    }
    return dprintf(*(int *)output, "%s\n", name) > 0 ? QH_OK : QH_EIO;
}

static bool list_folder(const struct task *task)
{
    int output = task->output;
    int fd = open(task->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return fd >= 0 && folder_walk(fd, print_name, &output) == QH_OK;
}

/* Some network file systems cannot sync a folder. */
static bool sync_name(const char *path)
{
    MEMORY_SCOPED char *folder = file_folder(path);
    int fd = folder != NULL ? open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

    return fd >= 0 && (fsync(fd) == 0 || errno == EINVAL);
}

/* With O_DSYNC, the progress that the parent sees is that of the disk. The file then leaves the
 * cache, so that a read returns what the disk has. */
static bool put_file(const struct task *task)
{
    int fd = open(task->path, O_WRONLY | O_CREAT | O_EXCL | O_DSYNC | O_CLOEXEC, 0600);

    if (fd < 0 || !copy_bytes(task->input, fd, task->size)) {
        return false;
    }
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return close(fd) == 0 && sync_name(task->path);
}

static bool get_file(const struct task *task)
{
    int fd = open(task->path, O_RDONLY | O_CLOEXEC);

    return fd >= 0 && copy_bytes(fd, task->output, task->size);
}

static bool delete_file(const struct task *task)
{
    return unlink(task->path) == 0;
}

static QH_RESULT start_in_folder(struct destination *destination, const struct task *task,
                                 struct process *ret_child)
{
    if (process_fork(SIGKILL, ret_child) != QH_OK) {
        return fail(destination, QH_ESYSTEM, "%s", strerror(errno));
    }
    if (ret_child->pid == 0) {
        int errnum;

        if (task->in_folder(task)) {
            _exit(EXIT_SUCCESS);
        }
        errnum = errno;
        (void)dprintf(task->log, "%s", strerror(errnum));
        _exit(errnum == ENOENT ? STATUS_NO_FILE : errnum == EEXIST ? STATUS_EXISTS : EXIT_FAILURE);
    }
    return QH_OK;
}

/* ---- a remote ---- */

/* These settings make rclone fail soon, and need no right except to list, create and read. They are
 * variables because each version ignores those that it does not know. The caller's own win. */
static const char *const rclone_settings[][2] = {
    {"RCLONE_ASK_PASSWORD", "false"},     {"RCLONE_RETRIES", "1"},
    {"RCLONE_LOW_LEVEL_RETRIES", "3"},    {"RCLONE_INPLACE", "true"},
    {"RCLONE_SFTP_SET_MODTIME", "false"}, {"RCLONE_SFTP_DISABLE_HASHCHECK", "true"},
    {"RCLONE_SFTP_SHELL_TYPE", "none"},   {"RCLONE_S3_NO_CHECK_BUCKET", "true"},
};

static QH_RESULT start_rclone(struct destination *destination, struct task *task,
                              struct process *ret_child)
{
    const int fds[3] = {task->input, task->output, task->log};

    for (size_t i = 0; i < sizeof rclone_settings / sizeof rclone_settings[0]; i++) {
        (void)setenv(rclone_settings[i][0], rclone_settings[i][1], 0);
    }
    (void)unsetenv("JOURNAL_STREAM"); /* It makes rclone write its messages in another form. */
    if (destination->rclone_config != NULL && access(destination->rclone_config, R_OK) != 0) {
        return fail(destination, QH_EIO, "%s: %s", destination->rclone_config, strerror(errno));
    }
    arguments_add_option(&task->rclone, "--config", destination->rclone_config);
    arguments_add_option(&task->rclone, "--", task->path);
    if (process_start(task->rclone.list, fds, 0, ret_child) != QH_OK) {
        return fail(destination, QH_ESYSTEM, "cannot run rclone: %s; install the package rclone",
                    strerror(errno));
    }
    return QH_OK;
}

/* ---- the parent ---- */

/* The query of a URL can be a credential, such as a shared access signature of Azure. */
static void remove_queries(char *text)
{
    for (char *url = strstr(text, "://"); url != NULL; url = strstr(url + 1, "://")) {
        char *query = url + strcspn(url, "?\" \n"), *end = query + strcspn(query, "\" \n");

        memmove(query, end, strlen(end) + 1);
    }
}

/* A failed HTTP request ends a long line of the log with `Get "URL": CAUSE`. */
static const char *find_cause(const char *line)
{
    const char *url = strstr(line, " \"http");
    const char *end = url != NULL ? strstr(url, "\": ") : NULL;

    return end != NULL ? end + strlen("\": ") : line + strspn(line, "0123456789/: ");
}

/* The cause is in the last message, which rclone begins with the date and time. */
static enum qh_err fail_with_log(struct destination *destination, int log, int status)
{
    enum qh_err err = status == STATUS_NO_FOLDER || status == STATUS_NO_FILE ? QH_ENOTFOUND
                      : status == STATUS_EXISTS                              ? QH_EEXIST
                                                                             : QH_EIO;
    char tail[LOG_TAIL_SIZE + 1];
    off_t end = lseek(log, 0, SEEK_END);
    ssize_t size = pread(log, tail, LOG_TAIL_SIZE, end > LOG_TAIL_SIZE ? end - LOG_TAIL_SIZE : 0);
    const char *line;

    while (size > 0 && tail[size - 1] == '\n') {
        size--;
    }
    if (size <= 0) {
        return fail(destination, err, "the transfer has ended with status %d", status);
    }
    tail[size] = '\0';
    remove_queries(tail);
    /* An error of S3 or Azure goes on in further lines. */
    line = tail;
    for (char *at = strchr(tail, '\n'); at != NULL; at = strchr(at, '\n')) {
        *at++ = ' ';
        line = *at >= '0' && *at <= '9' ? at : line;
    }
    return fail(destination, err, "%s", find_cause(line));
}

static QH_RESULT await(struct destination *destination, const struct task *task,
                       struct process *child)
{
    unsigned timeout_s =
        destination->timeout_s > 0 ? destination->timeout_s : DESTINATION_TIMEOUT_S;
    unsigned idle_s = 0;
    off_t reached = 0;

    while (!process_wait(child, 1000)) {
        off_t offset = lseek(task->input >= 0 ? task->input : task->output, 0, SEEK_CUR);

        idle_s = offset == reached ? idle_s + 1 : 0;
        reached = offset;
        if (idle_s >= timeout_s) {
            /* A child that waits for a disk may not even end at this signal. */
            (void)process_signal(child, SIGKILL);
            (void)process_wait(child, 1000);
            return fail(destination, QH_ETIMEOUT, "the destination has not answered for %u s",
                        timeout_s);
        }
    }
    return child->status == 0 ? QH_OK : fail_with_log(destination, task->log, child->status);
}

/* @ret_output may be NULL. */
static QH_RESULT run(struct destination *destination, struct task *task, int *ret_output)
{
    MEMORY_SCOPED char *path = destination_path(destination, task->name != NULL ? task->name : "");
    FD_SCOPED int output = staged_open_scratch();
    FD_SCOPED int log = staged_open_scratch();
    struct process child = {0};
    enum qh_err err;

    if (path == NULL || output < 0 || log < 0) {
        return fail(destination, QH_ESYSTEM, "cannot make a temporary file in %s: %s; set TMPDIR",
                    staged_scratch_folder(), strerror(errno));
    }
    task->path = path;
    task->output = output;
    task->log = log;
    err = deploy_backups_is_remote(destination->place) ? start_rclone(destination, task, &child)
                                                       : start_in_folder(destination, task, &child);
    if (err == QH_OK) {
        err = await(destination, task, &child);
    }
    if (err == QH_OK && ret_output != NULL) {
        (void)lseek(output, 0, SEEK_SET);
        *ret_output = output;
        output = -1;
    }
    return err;
}

QH_RESULT destination_list(struct destination *destination, json_t **ret_names)
{
    struct task task = {list_folder, {.list = {"rclone", "lsf", "--files-only"}}, .input = -1};
    SCOPED(buffer_free) struct buffer lines = {0};
    FD_SCOPED int fd = -1;
    enum qh_err err = run(destination, &task, &fd);
    struct bytes all;

    if (err != QH_OK) {
        return err;
    }
    if (file_read_open(fd, LIST_SIZE_MAX, &lines) != QH_OK) {
        return fail(destination, QH_EIO, "cannot read the list of files: %s", strerror(errno));
    }
    all = buffer_bytes(lines);
    *ret_names = json_array();
    for (size_t start = 0, at = 0; at < all.size; at++) {
        if (all.base[at] == '\n') { /* A name that is not UTF-8 is left out. */
            (void)json_array_append_new(*ret_names,
                                        json_stringn((const char *)all.base + start, at - start));
            start = at + 1;
        }
    }
    return QH_OK;
}

QH_RESULT destination_put(struct destination *destination, const char *name, int fd)
{
    struct task task = {put_file, {.list = {"rclone", "rcat"}}, name, .input = fd};
    struct stat status;

    if (fstat(fd, &status) != 0 || lseek(fd, 0, SEEK_SET) != 0) {
        return fail(destination, QH_ESYSTEM, "%s", strerror(errno));
    }
    task.size = (uint64_t)status.st_size;
    arguments_add_format(&task.rclone, "--size", "%" PRIu64, task.size);
    return run(destination, &task, NULL);
}

QH_RESULT destination_get(struct destination *destination, const char *name, uint64_t size_max,
                          int *ret_fd)
{
    struct task task = {get_file, {.list = {"rclone", "cat"}}, name, .size = size_max, .input = -1};

    if (size_max < DESTINATION_WHOLE) {
        arguments_add_format(&task.rclone, "--count", "%" PRIu64, size_max);
    }
    return run(destination, &task, ret_fd);
}

QH_RESULT destination_delete(struct destination *destination, const char *name)
{
    struct task task = {delete_file, {.list = {"rclone", "deletefile"}}, name, .input = -1};

    return run(destination, &task, NULL);
}

char *destination_path(const struct destination *destination, const char *name)
{
    const char *place = destination->place;
    size_t length = strlen(place);
    bool joins = length == 0 || place[length - 1] == '/' || strcspn(place, ":/") == length - 1;
    char *path = NULL;

    return asprintf(&path, "%s%s%s", place, joins ? "" : "/", name) >= 0 ? path : NULL;
}
