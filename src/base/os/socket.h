/* The connections of a client, the lookup of names, and waiting for sockets. No function raises
 * SIGPIPE, and no other program inherits a socket.
 *
 * Thread: any. One thread may send on a socket while another one receives. */
#ifndef QH_BASE_OS_SOCKET_H
#define QH_BASE_OS_SOCKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* A connection fails if sent data is not acknowledged within this time. */
#define SOCKET_ACKNOWLEDGE_MS 5000u

/* An IPv4 or IPv6 address with a port. */
struct socket_address {
    uint64_t opaque[4];
    unsigned size; /* 0: no address */
};

/* Returns 4 or 16, the size of the numeric address @text in network order, or 0 for other text. A
 * link-local IPv6 address may be followed by a zone, as in fe80::1%eth0, which need not exist here.
 */
size_t socket_parse_ip(const char *text, uint8_t ret_ip[16]);

/* Returns false unless @text is a numeric address, and its zone, if any, exists. */
bool socket_address_parse(const char *text, uint16_t port, struct socket_address *ret_address);

/* Write the address without its port, as socket_address_parse() reads it. */
#define SOCKET_ADDRESS_TEXT_ROOM 64u
void socket_address_text(const struct socket_address *address,
                         char ret_text[SOCKET_ADDRESS_TEXT_ROOM]);

struct socket_address socket_address_with_port(const struct socket_address *address, uint16_t port);
bool socket_address_equal(const struct socket_address *left, const struct socket_address *right);
/* Returns the index of @address in @list, or @count. */
unsigned socket_address_find(const struct socket_address *list, unsigned count,
                             const struct socket_address *address);
bool socket_address_is_ipv6(const struct socket_address *address);
bool socket_address_is_loopback(const struct socket_address *address);
/* Returns false if this machine cannot listen on @address, because it does not have it. */
bool socket_address_is_local(const struct socket_address *address);

/* Ask the system's resolver for 1 to @room addresses of @name, with port 0. This may block for
 * long, so only base/resolver.h calls it. Returns NULL, or the reason of a failure as a static
 * text. */
const char *socket_look_up(const char *name, unsigned room, struct socket_address *ret_addresses,
                           unsigned *ret_count);

/* Begin to connect. The local address is @source, if that is of the family of @address. Once the
 * socket is ready for SOCKET_OUT, socket_connect_error() returns 0 or an errno. @segment_size is
 * one of base/segment.h.
 * Errors: QH_ECONN, QH_ESYSTEM, QH_ENOMEM, each with errno. Owns: socket_close(*ret_fd). */
QH_RESULT socket_connect(const struct socket_address *address, const struct socket_address *source,
                         unsigned segment_size, int *ret_fd);
int socket_connect_error(int fd);
/* Send a TCP keep-alive whenever the connection was idle for @every_s, instead of 15 s. */
void socket_keep_alive(int fd, unsigned every_s);

/* Connect to the Unix socket at @path. With @wait the socket blocks, also while the listener's
 * backlog is full. Errors, with errno: QH_EINVAL if the path is too long, QH_ESYSTEM, QH_ECONN.
 * Owns: release *ret_fd with socket_close(). */
QH_RESULT socket_connect_local(const char *path, bool wait, int *ret_fd);
/* Return the id of the process at the other end of a Unix socket, or 0 if it is hidden. */
int socket_peer_pid(int fd);

/* End both directions. Data that has arrived can still be received. */
void socket_shutdown(int fd);
void socket_close(int fd);

/* Let socket_receive() wait for up to @timeout_ms. Returns false if the system cannot do that. */
bool socket_allow_wait(int fd, unsigned timeout_ms);

/* These return the number of bytes, or -1 with an errno. EAGAIN and EINTR mean "try again", and 0
 * received bytes are the end of the stream. Only socket_receive() with @wait blocks. */
ptrdiff_t socket_send(int fd, const void *base, size_t size);
ptrdiff_t socket_receive(int fd, void *base, size_t room, bool wait);

enum { SOCKET_IN = 1, SOCKET_OUT = 4 };

struct socket_poll {
    int fd;       /* a socket or a wakeup; the entry is skipped if this is negative */
    short events; /* SOCKET_IN, SOCKET_OUT or both */
    short ready;  /* the result: not 0 after one of @events, or an error */
};

/* Wait until an entry is ready, and return whether one is. A signal may end the wait early. */
bool socket_poll(struct socket_poll *entries, size_t count, int timeout_ms);
bool socket_poll_one(int fd, short events, int timeout_ms);

#endif
