/* The client side of the local syslog socket, and a careful write to standard error. */
#include "base/os/guest_log.h"

#include <errno.h>
#include <fcntl.h>
#include <paths.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <syslog.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/escape.h"
#include "base/os/file.h"

#define PROGRAM_LENGTH_MAX 32u
#define OUTPUT_ROOM (GUEST_LOG_LENGTH_MAX + PROGRAM_LENGTH_MAX + 64u)

static int forbid_cancel(void)
{
    int before;

    (void)pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &before);
    return before;
}

static void restore_cancel(int before)
{
    (void)pthread_setcancelstate(before, &before);
}

/* ---- syslog ---- */

/* Returns a socket that is none of the standard streams, which the program may have closed. */
static int new_socket(int type)
{
    int fd = socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int higher;

    if (fd < 0 || fd > STDERR_FILENO) {
        return fd;
    }
    higher = fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    (void)close(fd);
    return higher;
}

static bool connect_as(struct guest_log *log, int type)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat status;
    int fd = new_socket(type);

    if (fd < 0) {
        return false;
    }
    memcpy(address.sun_path, log->path, sizeof log->path);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0 ||
        fstat(fd, &status) != 0) {
        (void)file_close_after(fd, QH_ECONN);
        return false;
    }
    log->fd = fd;
    log->device = status.st_dev;
    log->inode = status.st_ino;
    log->stream = type == SOCK_STREAM;
    log->connected = true;
    return true;
}

/* Most daemons take datagrams, and syslog-ng may listen for streams. */
static bool connect_any(struct guest_log *log)
{
    return connect_as(log, SOCK_DGRAM) || (errno == EPROTOTYPE && connect_as(log, SOCK_STREAM));
}

static bool is_connected(const struct guest_log *log)
{
    struct stat status;

    return log->connected && fstat(log->fd, &status) == 0 && status.st_dev == log->device &&
           status.st_ino == log->inode;
}

static void disconnect(struct guest_log *log)
{
    if (is_connected(log)) {
        (void)close(log->fd);
    }
    log->connected = false;
}

void guest_log_open(struct guest_log *log, const char *path)
{
    int cancel = forbid_cancel();

    *log = (struct guest_log){.connected = false};
    (void)snprintf(log->path, sizeof log->path, "%s", path[0] != '\0' ? path : _PATH_LOG);
    (void)connect_any(log);
    restore_cancel(cancel);
}

void guest_log_close(struct guest_log *log)
{
    int cancel = forbid_cancel();

    disconnect(log);
    restore_cancel(cancel);
}

/* In a stream, a zero byte ends each message. */
static bool send_message(const struct guest_log *log, const char *message)
{
    size_t size = strlen(message) + (log->stream ? 1u : 0u);

    return send(log->fd, message, size, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)size;
}

static bool send_or_reconnect(struct guest_log *log, const char *message)
{
    if (is_connected(log)) {
        if (send_message(log, message)) {
            return true;
        }
        if (errno == EAGAIN) {
            return false;
        }
    }
    disconnect(log);
    return connect_any(log) && send_message(log, message);
}

/* The daemon adds the time. Local time would need tzset(3), which changes the program's state. */
bool guest_log_send(struct guest_log *log, enum guest_log_severity severity, const char *line)
{
    char program[PROGRAM_LENGTH_MAX + 1];
    char message[OUTPUT_ROOM];
    int cancel = forbid_cancel();
    bool sent;

    escape_line(program_invocation_short_name, PROGRAM_LENGTH_MAX, program);
    (void)snprintf(message, sizeof message, "<%d>quadhsm[%ld]: %s: %s", LOG_USER | (int)severity,
                   (long)getpid(), program, line);
    sent = send_or_reconnect(log, message);
    restore_cancel(cancel);
    return sent;
}

/* ---- standard error ---- */

/* Discard the signal that a failed write has raised, unless the program had it pending before. */
static void discard_signal(int number, const sigset_t *pending)
{
    const struct timespec now = {0};
    sigset_t one;

    if (sigismember(pending, number) == 0) {
        (void)sigemptyset(&one);
        (void)sigaddset(&one, number);
        (void)sigtimedwait(&one, NULL, &now);
    }
}

/* A write can raise SIGPIPE at a pipe, SIGXFSZ at a file, and SIGTTOU at a terminal. */
static bool write_without_signals(const char *text, size_t size)
{
    sigset_t raised, before, pending;
    ssize_t written;

    (void)sigemptyset(&raised);
    (void)sigaddset(&raised, SIGPIPE);
    (void)sigaddset(&raised, SIGXFSZ);
    (void)sigaddset(&raised, SIGTTOU);
    (void)pthread_sigmask(SIG_BLOCK, &raised, &before);
    (void)sigpending(&pending);
    written = write(STDERR_FILENO, text, size);
    if (written < 0 && (errno == EPIPE || errno == EFBIG)) {
        discard_signal(errno == EPIPE ? SIGPIPE : SIGXFSZ, &pending);
    }
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return written == (ssize_t)size;
}

/* O_NONBLOCK would also change the descriptor for the program, so poll() asks for room. A line is
 * shorter than PIPE_BUF, and a pipe that has room takes it whole. */
bool guest_log_write_stderr(const char *line)
{
    struct pollfd entry = {.fd = STDERR_FILENO, .events = POLLOUT};
    char text[OUTPUT_ROOM];
    int cancel = forbid_cancel();
    bool written;

    (void)snprintf(text, sizeof text, "quadhsm: %s\n", line);
    written = poll(&entry, 1, 0) == 1 && (entry.revents & POLLOUT) != 0 &&
              write_without_signals(text, strlen(text));
    restore_cancel(cancel);
    return written;
}

bool guest_log_stderr_is_terminal(void)
{
    return isatty(STDERR_FILENO) == 1;
}

long guest_log_thread_id(void)
{
    return syscall(SYS_gettid); /* glibc before 2.30 has no function for it */
}
