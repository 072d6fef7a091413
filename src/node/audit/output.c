/* Sends events to syslog and to a file. */
#include "node/audit/output.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/os/fd.h"
#include "raft-glue/disk/space.h"
#include "wire/frame.h"

#define COLLECTED_MAX (256u << 10)
#define PIPE_SIZE (1 << 20) /* the most that Linux grants by default */
#define FILE_MODE 0640u     /* a log shipper reads the file as a member of its group */

/* The lines that did not reach one destination, and that the log has not reported yet. */
struct loss {
    uint64_t lines, told_ms;
    int errnum;
};

struct audit_output {
    const char *node, *syslog, *file;
    int socket, fd;  /* -1: not open */
    bool is_regular; /* @fd is no pipe or device */
    bool torn;       /* the file ends inside a line that was lost */
    char collected[COLLECTED_MAX];
    size_t size;
    struct loss syslog_loss, file_loss;
    bool begun;  /* audit_output_tick() was called */
    bool spares; /* @data_device is set */
    dev_t data_device;
};

QH_RESULT audit_output_new(const char *node, const char *syslog, const char *file,
                           struct audit_output **ret_output)
{
    struct audit_output *output = calloc(1, sizeof *output);

    if (output == NULL) {
        return QH_ENOMEM;
    }
    output->socket = output->fd = -1;
    output->node = node;
    output->syslog = syslog;
    output->file = file;
    *ret_output = output;
    return QH_OK;
}

void audit_output_spare(struct audit_output *output, const char *data)
{
    struct stat status;

    output->spares = stat(data, &status) == 0;
    output->data_device = output->spares ? status.st_dev : 0;
}

void audit_output_free(struct audit_output *output)
{
    if (output != NULL) {
        fd_reset(&output->socket);
        fd_reset(&output->fd);
        free(output);
    }
}

/* ---- lost lines ---- */

static void tell(struct loss *loss, const char *where, uint64_t now_ms)
{
    if (loss->lines > 0) {
        log_warning("audit events did not reach %s: %s; lost=%" PRIu64
                    "; `quadhsm audit export FILE` has them",
                    where, strerror(loss->errnum), loss->lines);
        loss->told_ms = now_ms;
        loss->lines = 0;
    }
}

static void tell_if_due(struct loss *loss, const char *where, uint64_t now_ms)
{
    if (loss->told_ms == 0 || now_ms >= loss->told_ms + AUDIT_TELL_MS) {
        tell(loss, where, now_ms);
    }
}

/* errno has the reason. */
static void lose(struct loss *loss, const char *where, size_t lines)
{
    loss->errnum = errno;
    loss->lines += lines;
    tell_if_due(loss, where, clock_monotonic_ms());
}

void audit_output_miss(struct audit_output *output, unsigned count)
{
    errno = ENOBUFS;
    if (count > 0 && output->syslog != NULL) {
        lose(&output->syslog_loss, "syslog", count);
    }
    if (count > 0 && output->file != NULL) {
        lose(&output->file_loss, output->file, count);
    }
}

static void lose_collected(struct audit_output *output)
{
    size_t lines = 0;

    while (output->size > 0) {
        lines += output->collected[--output->size] == '\n';
    }
    lose(&output->file_loss, output->file, lines);
}

void audit_output_tell(struct audit_output *output)
{
    audit_output_flush(output);
    if (output->size > 0) {
        lose_collected(output);
    }
    tell(&output->syslog_loss, "syslog", clock_monotonic_ms());
    tell(&output->file_loss, output->file, clock_monotonic_ms());
}

/* ---- syslog ---- */

static bool open_socket(struct audit_output *output)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    if (output->socket >= 0) {
        return true;
    }
    if (strlen(output->syslog) >= sizeof address.sun_path) {
        errno = ENAMETOOLONG;
        return false;
    }
    memcpy(address.sun_path, output->syslog, strlen(output->syslog) + 1);
    output->socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (output->socket < 0 ||
        connect(output->socket, (const struct sockaddr *)&address, sizeof address) != 0) {
        int error = errno;

        fd_reset(&output->socket);
        errno = error;
        return false;
    }
    return true;
}

/* Send the line as syslog(3) does: in the format of RFC 3164, without a host name. */
static void send_line(struct audit_output *output, const char *line, size_t length)
{
    char message[AUDIT_JSON_ROOM + 128], stamp[32] = "";
    time_t now = time(NULL);
    struct tm parts = {0};
    int size;

    (void)localtime_r(&now, &parts);
    (void)strftime(stamp, sizeof stamp, "%b %e %H:%M:%S", &parts);
    size = snprintf(message, sizeof message, "<%d>%s quadhsmd[%d]: %.*s", LOG_AUTHPRIV | LOG_INFO,
                    stamp, (int)getpid(), (int)length - 1, line);
    /* Try twice, because the syslog daemon may have restarted since the last line. */
    for (unsigned i = 0; i < 2; i++) {
        if (open_socket(output) &&
            send(output->socket, message, (size_t)size, MSG_NOSIGNAL) == size) {
            return;
        }
        if (errno == EAGAIN || output->socket < 0) {
            break;
        }
        fd_reset(&output->socket);
    }
    lose(&output->syslog_loss, "syslog", 1);
}

/* ---- the file ---- */

static bool is_still_there(const struct audit_output *output)
{
    struct stat mine, named;

    return output->fd >= 0 && fstat(output->fd, &mine) == 0 && stat(output->file, &named) == 0 &&
           mine.st_dev == named.st_dev && mine.st_ino == named.st_ino;
}

static bool ends_inside_line(const char *path, off_t size)
{
    FD_SCOPED int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char last;

    return fd >= 0 && pread(fd, &last, 1, size - 1) == 1 && last != '\n';
}

/* The daemon's umask takes the group's permission from a new file. An existing file may lack it for
 * the same reason, and logrotate copies that mode. */
static void open_file(struct audit_output *output)
{
    struct stat status;

    fd_reset(&output->fd);
    output->fd =
        open(output->file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, FILE_MODE);
    output->is_regular =
        output->fd >= 0 && fstat(output->fd, &status) == 0 && S_ISREG(status.st_mode);
    output->torn = output->is_regular && ends_inside_line(output->file, status.st_size);
    if (output->is_regular && (status.st_mode & FILE_MODE) != FILE_MODE &&
        fchmod(output->fd, (status.st_mode & ACCESSPERMS) | FILE_MODE) != 0) {
        log_warning(
            "the group of the audit file cannot read it: %s file=%s; if a log shipper needs "
            "it, run chmod g+r",
            strerror(errno), output->file);
    }
}

/* Sets errno if the answer is no. */
static bool has_room(const struct audit_output *output)
{
    struct stat status;

    if (output->spares && output->is_regular && fstat(output->fd, &status) == 0 &&
        status.st_dev == output->data_device && !space_can_spare(output->fd, output->size)) {
        errno = ENOSPC;
        return false;
    }
    return true;
}

/* A pipe's pages are on average more than half full, so a long line fits while it holds a third of
 * its size. */
static bool takes_long_line(int fd)
{
    int unread = 0;

    return fd < 0 || ioctl(fd, FIONREAD, &unread) != 0 ||
           unread <= fcntl(fd, F_SETPIPE_SZ, PIPE_SIZE) / 3 || unread == 0;
}

/* No restart may tear a line. A pipe takes up to PIPE_BUF bytes whole or not at all, so a longer
 * line waits until it is sure to fit. Returns the last newline to write, or NULL. */
static const char *end_of_next_write(const struct audit_output *output)
{
    size_t size = output->is_regular || output->size <= PIPE_BUF ? output->size : PIPE_BUF;
    const char *end = memrchr(output->collected, '\n', size);

    return end != NULL || !takes_long_line(output->fd)
               ? end
               : memchr(output->collected, '\n', output->size);
}

void audit_output_flush(struct audit_output *output)
{
    if (output->size == 0) {
        return;
    }
    if (!is_still_there(output)) {
        open_file(output);
    }
    output->torn = output->torn && write(output->fd, "\n", 1) != 1;
    for (bool inside_line = false; output->size > 0;) {
        const char *end = end_of_next_write(output);
        ssize_t written =
            output->fd >= 0 && end != NULL && has_room(output)
                ? write(output->fd, output->collected, (size_t)(end + 1 - output->collected))
                : -1;

        if (written > 0) {
            inside_line = output->collected[written - 1] != '\n';
            output->size -= (size_t)written;
            memmove(output->collected, output->collected + written, output->size);
        } else if (end == NULL || errno == EAGAIN || errno == EPIPE || errno == EINTR) {
            return; /* The rest waits for this reader or the next, as the lines in the pipe do. */
        } else {
            output->torn |= inside_line;
            lose_collected(output);
        }
    }
}

void audit_output_tick(struct audit_output *output, uint64_t now_ms)
{
    struct stat status;

    if (!output->begun && output->file != NULL && stat(output->file, &status) == 0 &&
        S_ISREG(status.st_mode)) {
        open_file(output);
    }
    output->begun = true;
    audit_output_flush(output);
    tell_if_due(&output->syslog_loss, "syslog", now_ms);
    tell_if_due(&output->file_loss, output->file, now_ms);
}

void audit_output_event(struct audit_output *output, struct bytes event)
{
    char line[AUDIT_JSON_ROOM];
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    size_t length;

    if (wire_unpack_whole(&quadhsm__audit_event__descriptor, event, &message) != QH_OK) {
        return;
    }
    length = audit_json_line((const Quadhsm__AuditEvent *)message, output->node, line);
    if (output->syslog != NULL) {
        send_line(output, line, length);
    }
    if (output->size + length > COLLECTED_MAX) {
        audit_output_flush(output);
    }
    if (output->size + length > COLLECTED_MAX) {
        errno = ENOBUFS;
        lose(&output->file_loss, output->file, 1);
    } else if (output->file != NULL) {
        memcpy(output->collected + output->size, line, length);
        output->size += length;
    }
}
