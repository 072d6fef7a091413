/* Takes away the system calls that the daemon never needs, and that would help code which has got
 * into it. The unit of systemd allows some of them, and a container has no unit.
 *
 * The list denies, because a list of what is allowed would break with each new libc, NSS module or
 * libuv. A denied call fails with ENOSYS, so that libraries fall back to an older one. */
#ifndef QH_NODE_SYSCALLS_H
#define QH_NODE_SYSCALLS_H

#include <stdbool.h>
#include <stddef.h>

/* The numbers of the denied calls. clone is also denied, unless it makes a thread. */
extern const unsigned syscalls_denied[];
extern const size_t syscalls_denied_count;

/* Install the seccomp filter, after daemon_restrict(). Returns false with errno.
 * Thread: before any other. */
bool syscalls_deny(void);
/* The same with a further filter, under which the process gets no socket of any kind. */
bool syscalls_deny_sockets(void);

#endif
