/* Locks the data directory, checks it before a start, and reads it for the offline tools. */
#include "raft-glue/disk/datadir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <raft.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/folder.h"
#include "raft-glue/disk/logdir.h"
#include "raft-glue/disk/probe.h"
#include "raft-glue/entry/entry.h"

#define LOCK_NAME "lock"
#define PROBE_NAME "tmp-datadir-check" /* libraft removes files with such names */
#define PROBE_SIZE (64 << 10)          /* bytes, for the small files of a start */
#define PID_LENGTH_MAX 20u

/* The lock */

static enum qh_err lock_error(const char *dir, int errnum)
{
    enum qh_err err = err_from_errno(errnum);

    log_error("data directory cannot be locked: %s file=%s/" LOCK_NAME
              "; let this user write the directory",
              strerror(errnum), dir);
    return err == QH_EEXIST || err == QH_EINVAL ? QH_ESYSTEM : err;
}

static enum qh_err lock_busy(const char *dir, int fd)
{
    char pid[PID_LENGTH_MAX + 1] = "?";
    ssize_t length = pread(fd, pid, PID_LENGTH_MAX, 0);

    pid[length > 0 ? strcspn(pid, "\n") : 1] = 0;
    log_error("data directory is in use: pid=%s dir=%s; stop that process first", pid, dir);
    return QH_EBUSY;
}

/* Write the pid for people, and for the message of a process that finds the directory locked. The
 * lock itself does not need it. */
static void lock_tell_pid(int fd)
{
    if (ftruncate(fd, 0) == 0) {
        (void)dprintf(fd, "%ld\n", (long)getpid());
    }
}

/* A lock file that root creates gets the directory's owner, because the daemon must open it.
 * Returns -1 and sets errno on an error. */
static int open_lock(int dir_fd)
{
    const int flags = O_RDWR | O_CLOEXEC | O_NOFOLLOW;
    int fd = openat(dir_fd, LOCK_NAME, flags | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR);
    struct stat dir;

    if (fd < 0) {
        return errno == EEXIST ? openat(dir_fd, LOCK_NAME, flags) : -1;
    }
    if (geteuid() == 0 && fstat(dir_fd, &dir) == 0 && dir.st_uid != 0 &&
        fchown(fd, dir.st_uid, dir.st_gid) != 0) {
        int error = errno;

        (void)unlinkat(dir_fd, LOCK_NAME, 0);
        (void)close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

/* The lock belongs to the open file and not to the process. Another close() of the same file does
 * not release it. A file that cannot be written only takes a shared lock, so the other holders are
 * looked for afterwards. Returns an errno or 0. */
static int take_lock(int fd, bool writable)
{
    struct flock lock = {.l_type = writable ? F_WRLCK : F_RDLCK, .l_whence = SEEK_SET};
    struct flock other = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

    if (fcntl(fd, F_OFD_SETLK, &lock) != 0 || fcntl(fd, F_OFD_GETLK, &other) != 0) {
        return errno;
    }
    return other.l_type == F_UNLCK ? 0 : EAGAIN;
}

QH_RESULT datadir_lock(const char *dir, int *ret_fd)
{
    bool writable = true;
    int errnum;
    FD_SCOPED int dir_fd = -1;
    int fd;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    if (err != QH_OK) {
        return lock_error(dir, errno);
    }
    fd = open_lock(dir_fd);
    if (fd < 0 && errno == EROFS) {
        writable = false;
        fd = openat(dir_fd, LOCK_NAME, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
        errno = EROFS;
    }
    if (fd < 0) {
        return lock_error(dir, errno);
    }
    errnum = take_lock(fd, writable);
    if (errnum != 0) {
        err = errnum == EAGAIN || errnum == EACCES ? lock_busy(dir, fd) : lock_error(dir, errnum);
        (void)close(fd);
        return err;
    }
    lock_tell_pid(fd);
    *ret_fd = fd;
    return QH_OK;
}

QH_RESULT datadir_keep_lock(const char *dir, int *fd)
{
    FD_SCOPED int dir_fd = -1;
    struct stat held, named;
    int new_fd;
    enum qh_err err = folder_open(dir, NULL, &dir_fd);

    if (err == QH_OK && fstat(*fd, &held) == 0 &&
        fstatat(dir_fd, LOCK_NAME, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
        held.st_dev == named.st_dev && held.st_ino == named.st_ino) {
        return QH_OK;
    }
    err = datadir_lock(dir, &new_fd);
    if (err == QH_OK) {
        (void)close(*fd);
        *fd = new_fd;
    }
    return err;
}

/* The check */

/* Returns an errno or 0. */
static int try_file(const struct logdir *logdir)
{
    FD_SCOPED int fd = openat(logdir->fd, PROBE_NAME, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
                              S_IRUSR | S_IWUSR);

    if (fd < 0 || unlinkat(logdir->fd, PROBE_NAME, 0) != 0) {
        return errno;
    }
    return posix_fallocate(fd, 0, PROBE_SIZE);
}

static enum qh_err refuse_unwritable(const struct logdir *logdir, int errnum)
{
    enum qh_err err = err_from_errno(errnum);

    return logdir_refuse(
        logdir, err == QH_EPERM || err == QH_ENOSPACE ? err : QH_EIO, ".",
        "no file can be made in it",
        "let this user write it, and check that the disk is neither full nor mounted read-only");
}

static void drop_cached(const struct logdir *logdir, const char *name)
{
    FD_SCOPED int fd = openat(logdir->fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);

    if (fd >= 0) {
        (void)fdatasync(fd);
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    }
}

/* After a failed write, Linux keeps the data in its cache and calls it clean. The files that were
 * written last are therefore read from the disk itself. */
static void distrust_cache(const struct logdir *logdir)
{
    drop_cached(logdir, "metadata1");
    drop_cached(logdir, "metadata2");
    for (size_t i = logdir->closed_count > 0 ? logdir->closed_count - 1 : 0;
         i < logdir->segment_count; i++) {
        drop_cached(logdir, logdir->segments[i].name);
    }
}

/* libraft also removes these segments at each start, but only after it has made a file. */
static void remove_unused(const struct logdir *logdir)
{
    for (size_t i = logdir->segment_count; i > logdir->closed_count; i--) {
        if (logdir->segments[i - 1].scan.end != SEGMENT_UNWRITTEN ||
            unlinkat(logdir->fd, logdir->segments[i - 1].name, 0) != 0) {
            break;
        }
    }
    (void)!folder_sync(logdir->fd); /* ext4 frees blocks when its journal commits */
}

static enum qh_err missing(const char *dir, bool member)
{
    enum qh_err err = member ? QH_EROLLEDBACK : QH_EIO;

    log_error("data directory refused: it is not there file=%s/raft error=%s; %s", dir,
              err_name(err), member ? LOGDIR_REJOIN : "make the node again");
    return err;
}

static QH_RESULT open_log(const char *dir, struct logdir *ret_logdir)
{
    char path[PATH_MAX];

    if (snprintf(path, sizeof(path), "%s/raft", dir) >= (int)sizeof(path)) {
        return QH_ESYSTEM;
    }
    return logdir_open(path, ret_logdir);
}

static void fill_summary(const struct logdir *logdir, struct datadir_summary *ret_summary)
{
    *ret_summary = (struct datadir_summary){
        .term = logdir->metadata.term,
        .voted_for = logdir->metadata.voted_for,
        .snapshot_index = logdir->snapshot != NULL ? logdir->snapshot->index : 0,
        .snapshot_term = logdir->snapshot != NULL ? logdir->snapshot->term : 0,
        .first_index = logdir->first_index,
        .last_index = logdir->last_index,
        .last_term = logdir->last_term,
        .configuration_index = logdir->configuration_index,
    };
}

/* *ret_errnum says why the directory cannot be written, or is 0. With @must_write, that is an
 * error. Missing rights always are, because they are a mistake of the setup. */
static QH_RESULT check_once(const char *dir, bool member, bool must_write, int *ret_errnum,
                            struct datadir_summary *ret_summary)
{
    SCOPED(logdir_close) struct logdir logdir = {.fd = -1};
    enum qh_err err = open_log(dir, &logdir);
    int errnum;

    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? missing(dir, member) : err;
    }
    errnum = try_file(&logdir);
    if (errnum != 0 && (must_write || err_from_errno(errnum) == QH_EPERM)) {
        return refuse_unwritable(&logdir, errnum);
    }
    distrust_cache(&logdir);
    err = logdir_check(&logdir, errnum == 0);
    if (err == QH_OK && member && logdir.last_index == 0) {
        err = logdir_refuse(&logdir, QH_EROLLEDBACK, ".",
                            "it is empty, though this node has had a log", LOGDIR_REJOIN);
    }
    if (err != QH_OK) {
        return err;
    }
    if (err_from_errno(errnum) == QH_ENOSPACE) {
        remove_unused(&logdir);
    }
    fill_summary(&logdir, ret_summary);
    *ret_errnum = errnum;
    return QH_OK;
}

QH_RESULT datadir_check(const char *dir, bool member)
{
    struct datadir_summary summary;
    int errnum;

    return check_once(dir, member, true, &errnum, &summary);
}

QH_RESULT datadir_check_summary(const char *dir, bool member, struct datadir_summary *ret_summary)
{
    int errnum = 0;
    enum qh_err err = check_once(dir, member, false, &errnum, ret_summary);

    if (err == QH_OK && err_from_errno(errnum) == QH_ENOSPACE) {
        err = check_once(dir, member, false, &errnum, ret_summary);
    }
    if (err == QH_OK) {
        ret_summary->fault = probe_fault_of(dir, errnum);
    }
    return err;
}

/* Reading */

/* Owns: logdir_close(), also after an error. */
static QH_RESULT open_checked(const char *dir, struct logdir *ret_logdir)
{
    enum qh_err err = open_log(dir, ret_logdir);

    return err == QH_OK ? logdir_check(ret_logdir, false) : err;
}

QH_RESULT datadir_summarize(const char *dir, struct datadir_summary *ret_summary)
{
    SCOPED(logdir_close) struct logdir logdir = {.fd = -1};
    enum qh_err err = open_checked(dir, &logdir);

    if (err != QH_OK) {
        return err;
    }
    fill_summary(&logdir, ret_summary);
    return QH_OK;
}

static QH_RESULT visit_entries(const struct logdir *logdir, uint64_t first, datadir_visit visit,
                               void *data)
{
    for (size_t i = 0; i < logdir->segment_count; i++) {
        const struct logdir_segment *segment = &logdir->segments[i];
        SCOPED(buffer_free) struct buffer content = {0};
        struct segment_cursor cursor;
        struct segment_entry entry;
        enum qh_err err;

        if (segment->scan.entry_count == 0 || segment->last < first) {
            continue;
        }
        err = logdir_read(logdir, segment->name, &content);
        if (err != QH_OK) {
            return err;
        }
        segment_cursor_init(&cursor, buffer_bytes(content), segment->scan.whole_size);
        for (uint64_t index = segment->first; segment_next(&cursor, &entry); index++) {
            const struct datadir_entry visited = {index, entry.term, entry.type, entry.data};

            if (index >= first && !visit(data, &visited)) {
                return QH_OK;
            }
        }
    }
    return QH_OK;
}

QH_RESULT datadir_each_entry(const char *dir, uint64_t first, datadir_visit visit, void *data)
{
    SCOPED(logdir_close) struct logdir logdir = {.fd = -1};
    enum qh_err err = open_checked(dir, &logdir);

    return err == QH_OK ? visit_entries(&logdir, first, visit, data) : err;
}

bool datadir_entry_is_command(const struct datadir_entry *entry)
{
    return entry->type == RAFT_COMMAND;
}

/* A store that is being built up to an index. */
struct loading {
    struct store *store;
    uint64_t upto;
    uint64_t index;
    enum qh_err err;
};

static void apply_transaction(void *data, struct bytes transaction)
{
    struct loading *loading = data;

    (void)store_apply(loading->store, transaction);
}

static bool apply_entry(void *data, const struct datadir_entry *entry)
{
    struct loading *loading = data;

    if (entry->index > loading->upto) {
        return false;
    }
    loading->index = entry->index;
    if (datadir_entry_is_command(entry) &&
        entry_each(entry->data, apply_transaction, loading) != QH_OK) {
        loading->err = QH_ECORRUPT;
    }
    return loading->err == QH_OK;
}

static QH_RESULT load_snapshot(const struct logdir *logdir, struct store **ret_store)
{
    SCOPED(buffer_free) struct buffer content = {0};
    enum qh_err err;

    if (logdir->snapshot == NULL) {
        return store_new(ret_store);
    }
    err = logdir_read(logdir, logdir->snapshot->name, &content);
    return err == QH_OK ? store_snapshot_decode(buffer_bytes(content), ret_store) : err;
}

QH_RESULT datadir_load_store(const char *dir, uint64_t upto, struct store **ret_store,
                             uint64_t *ret_index)
{
    SCOPED(logdir_close) struct logdir logdir = {.fd = -1};
    struct loading loading = {.upto = upto};
    enum qh_err err = open_checked(dir, &logdir);

    if (err != QH_OK) {
        return err;
    }
    loading.index = logdir.snapshot != NULL ? logdir.snapshot->index : 0;
    err = loading.index <= upto ? load_snapshot(&logdir, &loading.store) : QH_ENOTFOUND;
    if (err != QH_OK) {
        return err;
    }
    err = visit_entries(&logdir, loading.index + 1, apply_entry, &loading);
    err = err == QH_OK ? loading.err : err;
    if (err != QH_OK) {
        store_free(loading.store);
        return err;
    }
    *ret_store = loading.store;
    *ret_index = loading.index;
    return QH_OK;
}
