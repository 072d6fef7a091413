/* Writes lines to syslog and to standard error from inside somebody else's program.
 *
 * These functions do not use openlog(3), syslog(3) or stdio's streams, whose state belongs to the
 * program. They never wait for a reader, raise no signal, are no cancellation points, and may
 * change errno. A line is printable ASCII without a newline, of at most GUEST_LOG_LENGTH_MAX
 * characters.
 *
 * Thread: any, but only one at a time for each struct guest_log. */
#ifndef QH_BASE_OS_GUEST_LOG_H
#define QH_BASE_OS_GUEST_LOG_H

#include <stdbool.h>
#include <stdint.h>

#define GUEST_LOG_LENGTH_MAX 1200u
#define GUEST_LOG_PATH_LENGTH_MAX 107u

/* The numbers are those of RFC 5424. */
enum guest_log_severity { GUEST_LOG_ERROR = 3, GUEST_LOG_WARNING = 4, GUEST_LOG_DEBUG = 7 };

/* The connection to syslog. A zeroed struct is closed. */
struct guest_log {
    char path[GUEST_LOG_PATH_LENGTH_MAX + 1];
    bool connected, stream;
    int fd;
    uint64_t device, inode; /* of @fd, which the program may have closed and used again */
};

/* Connect to the socket at @path, or to the system's if @path is "". The connection is made now,
 * because the path may be out of reach after chroot(2). If this fails, or if the connection breaks,
 * the next line tries again. */
void guest_log_open(struct guest_log *log, const char *path);
void guest_log_close(struct guest_log *log);

/* Both return false if the line is lost. Syslog gets it with the facility "user", the tag
 * "quadhsm", and the program's name. */
bool guest_log_send(struct guest_log *log, enum guest_log_severity severity, const char *line);
bool guest_log_write_stderr(const char *line);

bool guest_log_stderr_is_terminal(void);

/* The id of the calling thread, as the system's tools show it. */
long guest_log_thread_id(void);

#endif
