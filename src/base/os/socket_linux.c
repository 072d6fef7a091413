/* The sockets of a client on Linux. */
#include "base/os/socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <sys/un.h>

#include "base/assert.h"
#include "base/os/descriptor.h"
#include "base/os/file.h"
#include "base/os/socket_private.h"
#include "base/os/tcp.h"

/* poll() gets the caller's entries without a copy. */
_Static_assert(SOCKET_IN == POLLIN && SOCKET_OUT == POLLOUT, "the events are those of poll()");
_Static_assert(sizeof(struct socket_poll) == sizeof(struct pollfd) &&
                   offsetof(struct socket_poll, events) == offsetof(struct pollfd, events) &&
                   offsetof(struct socket_poll, ready) == offsetof(struct pollfd, revents),
               "an entry is a struct pollfd");

/* ---- addresses ---- */

bool socket_read_ip(bool ipv6, const char *text, uint8_t ret_ip[16])
{
    return inet_pton(ipv6 ? AF_INET6 : AF_INET, text, ret_ip) == 1;
}

static int family_of(const struct socket_address *address)
{
    sa_family_t family;

    memcpy(&family, address->opaque, sizeof family);
    return address->size > 0 ? family : AF_UNSPEC;
}

/* Returns 0 or a code of getaddrinfo(). */
static int get_addresses(const char *host, int flags, unsigned room,
                         struct socket_address *ret_addresses, unsigned *ret_count)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *found = NULL;
    unsigned count = 0;
    int code = getaddrinfo(host, NULL, &hints, &found);

    if (code != 0) {
        return code;
    }
    for (const struct addrinfo *info = found; info != NULL && count < room; info = info->ai_next) {
        struct socket_address *address = &ret_addresses[count++];

        QH_ASSERT(info->ai_addrlen <= sizeof address->opaque);
        *address = (struct socket_address){.size = info->ai_addrlen};
        memcpy(address->opaque, info->ai_addr, info->ai_addrlen);
    }
    freeaddrinfo(found);
    *ret_count = count;
    return 0;
}

/* Without AI_ADDRCONFIG, because the answer is kept, and must not depend on the interfaces that are
 * up at this moment. getaddrinfo() puts addresses without a route last. */
const char *socket_look_up(const char *name, unsigned room, struct socket_address *ret_addresses,
                           unsigned *ret_count)
{
    int code = get_addresses(name, 0, room, ret_addresses, ret_count);

    return code == 0 ? NULL : gai_strerror(code);
}

bool socket_read_address(const char *text, struct socket_address *ret_address)
{
    unsigned count = 0;

    return get_addresses(text, AI_NUMERICHOST, 1, ret_address, &count) == 0 && count > 0;
}

void socket_address_text(const struct socket_address *address,
                         char ret_text[SOCKET_ADDRESS_TEXT_ROOM])
{
    if (getnameinfo((const struct sockaddr *)address->opaque, address->size, ret_text,
                    SOCKET_ADDRESS_TEXT_ROOM, NULL, 0, NI_NUMERICHOST) != 0) {
        (void)snprintf(ret_text, SOCKET_ADDRESS_TEXT_ROOM, "?");
    }
}

struct socket_address socket_address_with_port(const struct socket_address *address, uint16_t port)
{
    struct socket_address result = *address;
    uint16_t network_port = htons(port);

    _Static_assert(offsetof(struct sockaddr_in, sin_port) ==
                       offsetof(struct sockaddr_in6, sin6_port),
                   "both families have the port at one place");
    memcpy((char *)result.opaque + offsetof(struct sockaddr_in, sin_port), &network_port,
           sizeof network_port);
    return result;
}

bool socket_address_is_ipv6(const struct socket_address *address)
{
    return family_of(address) == AF_INET6;
}

bool socket_address_is_loopback(const struct socket_address *address)
{
    struct sockaddr_in6 v6;
    struct sockaddr_in v4;

    if (socket_address_is_ipv6(address)) {
        memcpy(&v6, address->opaque, sizeof v6);
        return IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr);
    }
    memcpy(&v4, address->opaque, sizeof v4);
    return ntohl(v4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

/* Other errors, such as a lack of descriptors, say nothing about the address. */
bool socket_address_is_local(const struct socket_address *address)
{
    struct socket_address any_port = socket_address_with_port(address, 0);
    int fd = socket(family_of(address), SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool local;

    if (fd < 0) {
        return errno != EAFNOSUPPORT;
    }
    local = bind(fd, (const struct sockaddr *)any_port.opaque, any_port.size) == 0 ||
            errno != EADDRNOTAVAIL;
    (void)close(fd);
    return local;
}

/* ---- connections ---- */

static void set_options(int fd)
{
    int on = 1, idle_s = 15, interval_s = 5, count = 3;
    unsigned user_timeout_ms = SOCKET_ACKNOWLEDGE_MS;

    /* Each only makes things better; none is needed. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &user_timeout_ms, sizeof user_timeout_ms);
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
}

void socket_keep_alive(int fd, unsigned every_s)
{
    int time_s = (int)every_s;

    if (!descriptor_is_ours(fd, DESCRIPTOR_SOCKET)) {
        return;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &time_s, sizeof time_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &time_s, sizeof time_s);
}

QH_RESULT socket_connect(const struct socket_address *address, const struct socket_address *source,
                         unsigned segment_size, int *ret_fd)
{
    int fd =
        descriptor_claim(socket(family_of(address), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
                         DESCRIPTOR_SOCKET);

    if (fd < 0) {
        return errno == ENOMEM ? QH_ENOMEM : QH_ESYSTEM;
    }
    set_options(fd);
    tcp_limit_segments(fd, segment_size);
    if (family_of(source) == family_of(address) &&
        bind(fd, (const struct sockaddr *)source->opaque, source->size) != 0) {
        return file_close_after(fd, QH_ESYSTEM);
    }
    if (connect(fd, (const struct sockaddr *)address->opaque, address->size) != 0 &&
        errno != EINPROGRESS && errno != EINTR) {
        return file_close_after(fd, QH_ECONN);
    }
    *ret_fd = fd;
    return QH_OK;
}

QH_RESULT socket_connect_local(const char *path, bool wait, int *ret_fd)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd;

    if (strlen(path) >= sizeof address.sun_path) {
        errno = ENAMETOOLONG;
        return QH_EINVAL;
    }
    memcpy(address.sun_path, path, strlen(path) + 1);
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | (wait ? 0 : SOCK_NONBLOCK), 0);
    if (fd < 0) {
        return QH_ESYSTEM;
    }
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        return file_close_after(fd, QH_ECONN);
    }
    *ret_fd = fd;
    return QH_OK;
}

int socket_peer_pid(int fd)
{
    struct ucred peer;
    socklen_t size = sizeof peer;

    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 ? peer.pid : 0;
}

int socket_connect_error(int fd)
{
    int errnum = 0;
    socklen_t size = sizeof errnum;

    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &errnum, &size) == 0 ? errnum : errno;
}

void socket_shutdown(int fd)
{
    (void)shutdown(fd, SHUT_RDWR);
}

void socket_close(int fd)
{
    (void)close(fd);
}

/* The socket becomes blocking, and the calls that must not wait have MSG_DONTWAIT. */
bool socket_allow_wait(int fd, unsigned timeout_ms)
{
    struct timeval timeout = {timeout_ms / 1000u, (long)(timeout_ms % 1000u) * 1000L};
    int flags = fcntl(fd, F_GETFL);

    return flags >= 0 && setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
           fcntl(fd, F_SETFL, flags & ~O_NONBLOCK) == 0;
}

ptrdiff_t socket_send(int fd, const void *base, size_t size)
{
    return send(fd, base, size, MSG_NOSIGNAL | MSG_DONTWAIT);
}

ptrdiff_t socket_receive(int fd, void *base, size_t room, bool wait)
{
    return recv(fd, base, room, wait ? 0 : MSG_DONTWAIT);
}

/* ---- waiting ---- */

bool socket_poll(struct socket_poll *entries, size_t count, int timeout_ms)
{
    return poll((struct pollfd *)entries, count, timeout_ms) > 0;
}
