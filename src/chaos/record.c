/* Remembers faults on a host. See record.h. */
#include "chaos/record.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/task.h"
#include "base/os/file.h"

#define RECORD_NAMES_MAX 1000u /* for one process id */

static QH_RESULT make_folder(const char *folder)
{
    struct stat status;

    if (mkdir(folder, 0700) != 0 && errno != EEXIST) {
        return err_from_errno(errno);
    }
    if (lstat(folder, &status) != 0) {
        return QH_ESYSTEM;
    }
    /* Records name programs to run, and any user could have created the folder in /tmp. */
    return S_ISDIR(status.st_mode) && status.st_uid == geteuid() && (status.st_mode & 022) == 0
               ? QH_OK
               : QH_EPERM;
}

QH_RESULT record_folder(char ret_folder[RECORD_PATH_ROOM])
{
    const char *own = getenv("XDG_RUNTIME_DIR");

    if (geteuid() == 0) {
        (void)snprintf(ret_folder, RECORD_PATH_ROOM, "/run/quadhsm-chaos");
    } else if (own != NULL && own[0] == '/' && strlen(own) < RECORD_PATH_ROOM / 2) {
        (void)snprintf(ret_folder, RECORD_PATH_ROOM, "%s/quadhsm-chaos", own);
    } else {
        (void)snprintf(ret_folder, RECORD_PATH_ROOM, "/tmp/quadhsm-chaos-%u", (unsigned)geteuid());
    }
    return make_folder(ret_folder);
}

static QH_RESULT open_record(const char *folder, const char *name, int flags, struct record *record)
{
    int length = snprintf(record->path, sizeof(record->path), "%s/%s", folder, name);

    if (length < 0 || (size_t)length >= sizeof(record->path)) {
        return QH_ELIMIT;
    }
    record->fd = open(record->path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags, 0600);
    return record->fd >= 0 ? QH_OK : err_from_errno(errno);
}

/* The name begins with the process id. Dead agents with the same id may have left their records. */
static QH_RESULT open_new_record(const char *folder, struct record *record)
{
    char name[32];
    enum qh_err err = QH_EEXIST;

    for (unsigned i = 0; err == QH_EEXIST && i < RECORD_NAMES_MAX; i++) {
        (void)snprintf(name, sizeof(name), "%d.%u.json", (int)getpid(), i);
        err = open_record(folder, name, O_CREAT | O_EXCL, record);
    }
    return err;
}

QH_RESULT record_create(const char *folder, const char *text, struct record *ret_record)
{
    struct record record;
    size_t size = strlen(text);
    enum qh_err err = open_new_record(folder, &record);

    if (err != QH_OK) {
        return err;
    }
    if (flock(record.fd, LOCK_EX | LOCK_NB) != 0 || write(record.fd, text, size) != (ssize_t)size) {
        record_remove(&record);
        return QH_EIO;
    }
    *ret_record = record;
    return QH_OK;
}

/* Unlink the file before unlocking it. An unlocked file that still has its name is then always a
 * leftover. */
void record_remove(struct record *record)
{
    (void)unlink(record->path);
    record_release(record);
}

void record_release(struct record *record)
{
    (void)close(record->fd);
    record->fd = -1;
}

QH_RESULT record_take(const char *folder, const char *name, struct record *ret_record,
                      struct buffer *ret_text, pid_t *ret_agent)
{
    struct record record;
    struct stat status;
    enum qh_err err = open_record(folder, name, 0, &record);

    if (err != QH_OK) {
        return err;
    }
    if (flock(record.fd, LOCK_EX | LOCK_NB) != 0) {
        err = errno == EWOULDBLOCK ? QH_EBUSY : QH_ESYSTEM;
        *ret_agent = (pid_t)strtol(name, NULL, 10);
    } else if (fstat(record.fd, &status) != 0 || status.st_nlink == 0) {
        err = QH_ENOTFOUND; /* the agent removed it meanwhile */
    } else {
        err = file_read_open(record.fd, TASK_SIZE_MAX, ret_text);
    }
    if (err != QH_OK) {
        record_release(&record);
        return err;
    }
    *ret_record = record;
    return QH_OK;
}
