/* Gives the addresses of a host without waiting for a name server.
 *
 * The process has one table with the last good addresses of each name. resolver_start() begins a
 * lookup on a detached thread, and resolver_peek() reads the table. A lookup that fails or hangs
 * changes no address and delays no other name. An old address is harmless, because TLS proves who
 * answers there.
 *
 * The threads touch only the table, which is static, so nothing has to wait for their end. A shared
 * library with this module must therefore never be unloaded (-z nodelete).
 *
 * All functions also take numeric addresses, which need neither the table nor a thread.
 *
 * Thread: any. The table's lock is taken last, and is not held during a lookup. */
#ifndef QH_BASE_RESOLVER_H
#define QH_BASE_RESOLVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/os/socket.h"

/* A new name replaces the least recently used one that has no lookup. Each name has at most one
 * lookup, so this also limits the threads. */
#define RESOLVER_NAMES_MAX 128u
#define RESOLVER_NAME_LENGTH_MAX 255u
#define RESOLVER_ADDRESSES_MAX 16u /* of one name; further ones are ignored */
#define RESOLVER_AGAIN_MS 1000u    /* from the end of a lookup to the next one of the same name */
/* A lookup is late if it takes this much longer than the slowest good lookup of its name. */
#define RESOLVER_LATE_MS 3000u

struct resolver_answer {
    struct socket_address addresses[RESOLVER_ADDRESSES_MAX]; /* the last good ones, best first */
    unsigned count;
    unsigned named; /* The host has the first so many addresses. A further one is its hint. */
    /* Why the name does not resolve now, as a static text. NULL unless the last lookup has failed
     * or the current one is late. */
    const char *problem;
    unsigned pending_ms; /* 0: no lookup is running; otherwise peek again after this time */
};

/* Begin a lookup, unless one is running or has just ended. */
void resolver_start(const char *host);

/* Look @host up in the calling thread, for a process that must not create threads. This blocks
 * for as long as the system's resolver does. After a slow lookup it does nothing for ten times as
 * long, so that the caller has most of its time for the known addresses. */
void resolver_run(const char *host);

void resolver_peek(const char *host, uint16_t port, struct resolver_answer *ret_answer);

/* Wait until no lookup of @host is running, or until @until_ms of clock_monotonic_ms(). */
void resolver_wait(const char *host, uint64_t until_ms);

/* Put @address first among those of @host, because a connection to it has worked. */
void resolver_prefer(const char *host, const struct socket_address *address);

/* A node has proved that it is at @address, which its name @host may get only later. This *hint*
 * follows the name's addresses until a lookup brings it, or until one of them is preferred. Returns
 * true if the hint is new. */
bool resolver_hint(const char *host, const struct socket_address *address);

/* Choose the known address of @host on which to listen. This is the first one that this machine
 * has, and a loopback address only if it has no other. A machine without IPv6 gets 0.0.0.0 for ::.
 * Returns NULL, or a static text that says why there is no such address. */
const char *resolver_local(const char *host, uint16_t port, struct socket_address *ret_address);

/* ---- across restarts ---- */

#define RESOLVER_TEXT_SIZE_MAX 131072u /* a limit for those who read the text from a file */

/* Write a line "NAME ADDRESS...\n" for each of the @hosts that is a name with known addresses,
 * and a line "NAME ADDRESS hint\n" for a hint, which older builds ignore.
 * Errors: QH_ENOMEM. Owns: release *ret_text, which may be empty, with buffer_free(). */
QH_RESULT resolver_export(const char *const *hosts, size_t count, struct buffer *ret_text);

/* Take the addresses in such a text for the names that have none. Damaged lines are ignored. */
void resolver_import(struct bytes text);

/* ---- fork(), after which the child has the addresses and no lookups ---- */

void resolver_before_fork(void);
void resolver_after_fork_in_parent(void);
void resolver_after_fork_in_child(void);

#endif
