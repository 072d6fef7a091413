/* What the daemon and the gateway need from the system as services. */
#ifndef QH_BASE_OS_DAEMON_H
#define QH_BASE_OS_DAEMON_H

#include <stdbool.h>

/* Forbid core dumps, ptrace by others and new privileges, ignore SIGPIPE, and make new files
 * private by default. Returns false with errno. Thread: before any other. */
bool daemon_restrict(void);

/* Report to systemd, with sd_notify's protocol and without its library. @state is a text such as
 * "READY=1\nSTATUS=...". Does nothing without $NOTIFY_SOCKET. Thread: any. */
void daemon_notify(const char *state);

/* A node that cannot start for a resource limit logs these words. `quadhsm dev` looks for them. */
#define DAEMON_LACKS_MEMORY "KiB of locked memory and may lock"
#define DAEMON_LACKS_FILES "file descriptors and may open"

/* With --enable-private-openssl, keep OpenSSL from loading any openssl.cnf, whose providers are
 * made for the system's OpenSSL. This does not start OpenSSL, so its allocator can still be
 * replaced. Returns false if there is no memory. Thread: before any other. */
bool daemon_keep_openssl_private(void);

#endif
