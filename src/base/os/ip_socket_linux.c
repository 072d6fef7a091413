/* Listening and blocking TCP sockets. See ip_socket.h. */
#include "base/os/ip_socket.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/os/tcp.h"

static int fail(int fd, int errnum)
{
    (void)close(fd);
    errno = errnum;
    return -1;
}

int ip_socket_listen(const void *address, unsigned size, int backlog, unsigned flags)
{
    int family = ((const struct sockaddr *)address)->sa_family;
    int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    const int on = 1, off = 0;

    if (fd < 0) {
        return -1;
    }
    if (family == AF_INET6 && (flags & IP_SOCKET_BOTH_FAMILIES) != 0) {
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        ((flags & IP_SOCKET_SHARED) != 0 &&
         setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) != 0) ||
        bind(fd, (const struct sockaddr *)address, size) != 0 ||
        (backlog > 0 && listen(fd, backlog) != 0)) {
        return fail(fd, errno);
    }
    return fd;
}

uint16_t ip_socket_port(int fd)
{
    struct sockaddr_in6 address = {0}; /* both families have the port at one place */
    socklen_t size = sizeof address;

    return getsockname(fd, (struct sockaddr *)&address, &size) == 0 ? ntohs(address.sin6_port) : 0;
}

int ip_socket_connect(const struct socket_address *address, const char *source,
                      unsigned segment_size, unsigned timeout_ms)
{
    bool ipv6 = socket_address_is_ipv6(address);
    int fd = socket(ipv6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct socket_address local;

    if (fd < 0) {
        return -1;
    }
    tcp_limit_segments(fd, segment_size);
    ip_socket_limit(fd, timeout_ms, timeout_ms); /* also limits connect() */
    if (socket_address_parse(source, 0, &local) && socket_address_is_ipv6(&local) == ipv6 &&
        bind(fd, (const struct sockaddr *)local.opaque, local.size) != 0) {
        return fail(fd, errno);
    }
    /* A call on a socket with a time limit ends with EINTR when the process was stopped and
     * continues, also without a signal handler. */
    while (connect(fd, (const struct sockaddr *)address->opaque, address->size) != 0) {
        if (errno != EINTR) {
            return fail(fd, errno == EAGAIN || errno == EINPROGRESS || errno == EALREADY ? ETIMEDOUT
                                                                                         : errno);
        }
    }
    return fd;
}

void ip_socket_limit(int fd, unsigned write_ms, unsigned read_ms)
{
    const struct timeval to_write = {write_ms / 1000, write_ms % 1000 * 1000L};
    const struct timeval to_read = {read_ms / 1000, read_ms % 1000 * 1000L};

    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &to_write, sizeof to_write);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &to_read, sizeof to_read);
}
