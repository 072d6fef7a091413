/* The TCP sockets of the programs: those that listen, and connections that block for a limited
 * time. The client library has its own in socket.h. An address is a struct sockaddr of @size bytes.
 * Thread: any. */
#ifndef QH_BASE_OS_IP_SOCKET_H
#define QH_BASE_OS_IP_SOCKET_H

#include "base/os/socket.h"

enum {
    IP_SOCKET_BOTH_FAMILIES = 1, /* "::" is any address of either family, on every system */
    IP_SOCKET_SHARED = 2         /* other sockets of this user may have the same port */
};

/* Returns a socket that does not block, or -1 with errno. With a @backlog of 0 it only binds.
 * @address may also be that of a Unix socket. */
int ip_socket_listen(const void *address, unsigned size, int backlog, unsigned flags);
/* Returns the local port, or 0 after an error. */
uint16_t ip_socket_port(int fd);

/* Connect within @timeout_ms. The local address is @source, if that is a numeric address of the
 * family of @address. Returns the socket, or -1 with errno, which is ETIMEDOUT after the limit.
 * @segment_size is one of base/segment.h. */
int ip_socket_connect(const struct socket_address *address, const char *source,
                      unsigned segment_size, unsigned timeout_ms);
/* Limit each later write and read. */
void ip_socket_limit(int fd, unsigned write_ms, unsigned read_ms);

#endif
