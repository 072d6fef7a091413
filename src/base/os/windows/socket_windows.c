/* The sockets of a client on Windows. A descriptor is the handle of a socket, which fits into an
 * int. Sockets never block. Waiting uses select(), because WSAPoll misses a failed connection
 * before Windows 10 version 2004. */
#define FD_SETSIZE 256

#include "base/os/socket.h"

#include <winsock2.h>

#include <mstcpip.h>
#include <ws2tcpip.h>

#include "base/assert.h"
#include "base/os/socket_private.h"
#include "base/os/thread.h"
#include "base/os/windows/win32.h"

#define OPTION_MAXRT 5 /* TCP_MAXRT, which the headers of mingw-w64 lack */

static void start_winsock(void)
{
    WSADATA data;

    (void)WSAStartup(MAKEWORD(2, 2), &data); /* a failure shows in each later call */
}

static void need_winsock(void)
{
    static struct thread_once once;

    thread_once(&once, start_winsock);
}

/* ---- addresses ---- */

/* Winsock would also accept brackets and a port. */
bool socket_read_ip(bool ipv6, const char *text, uint8_t ret_ip[16])
{
    need_winsock();
    return text[0] != '[' && inet_pton(ipv6 ? AF_INET6 : AF_INET, text, ret_ip) == 1;
}

static SOCKADDR_INET unpack(const struct socket_address *address)
{
    SOCKADDR_INET system = {.si_family = AF_UNSPEC};

    _Static_assert(sizeof system <= sizeof address->opaque, "an address has room");
    memcpy(&system, address->opaque, address->size);
    return system;
}

/* Returns 0 or a code of getaddrinfo(). */
static int get_addresses(const char *host, int flags, unsigned room,
                         struct socket_address *ret_addresses, unsigned *ret_count)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *found = NULL;
    unsigned count = 0;
    int code;

    need_winsock();
    code = getaddrinfo(host, NULL, &hints, &found);
    if (code != 0) {
        return code;
    }
    for (const struct addrinfo *info = found; info != NULL && count < room; info = info->ai_next) {
        if (info->ai_addrlen <= sizeof(SOCKADDR_INET)) {
            ret_addresses[count] = (struct socket_address){.size = (unsigned)info->ai_addrlen};
            memcpy(ret_addresses[count++].opaque, info->ai_addr, info->ai_addrlen);
        }
    }
    freeaddrinfo(found);
    *ret_count = count;
    return count > 0 ? 0 : WSANO_DATA;
}

/* The gai_strerror() of Windows has one buffer for all threads. */
const char *socket_look_up(const char *name, unsigned room, struct socket_address *ret_addresses,
                           unsigned *ret_count)
{
    switch (get_addresses(name, 0, room, ret_addresses, ret_count)) {
    case 0:
        return NULL;
    case WSAHOST_NOT_FOUND:
        return "Name or service not known";
    case WSANO_DATA:
        return "No address associated with hostname";
    case WSATRY_AGAIN:
        return "Temporary failure in name resolution";
    default:
        return "Failure in name resolution";
    }
}

bool socket_read_address(const char *text, struct socket_address *ret_address)
{
    unsigned count = 0;

    return get_addresses(text, AI_NUMERICHOST, 1, ret_address, &count) == 0;
}

void socket_address_text(const struct socket_address *address,
                         char ret_text[SOCKET_ADDRESS_TEXT_ROOM])
{
    if (getnameinfo((const struct sockaddr *)address->opaque, (int)address->size, ret_text,
                    SOCKET_ADDRESS_TEXT_ROOM, NULL, 0, NI_NUMERICHOST) != 0) {
        (void)snprintf(ret_text, SOCKET_ADDRESS_TEXT_ROOM, "?");
    }
}

struct socket_address socket_address_with_port(const struct socket_address *address, uint16_t port)
{
    struct socket_address result = *address;
    SOCKADDR_INET system = unpack(address);

    system.Ipv4.sin_port = htons(port); /* both families have the port at one place */
    memcpy(result.opaque, &system, address->size);
    return result;
}

bool socket_address_is_ipv6(const struct socket_address *address)
{
    return unpack(address).si_family == AF_INET6;
}

bool socket_address_is_loopback(const struct socket_address *address)
{
    SOCKADDR_INET system = unpack(address);

    return system.si_family == AF_INET6 ? IN6_IS_ADDR_LOOPBACK(&system.Ipv6.sin6_addr)
                                        : system.Ipv4.sin_addr.s_net == 127;
}

/* Close the socket, and leave the error of the last call in errno. */
static enum qh_err give_up(int fd, enum qh_err err)
{
    int errnum = win32_errno(GetLastError());

    socket_close(fd);
    errno = errnum;
    return err;
}

/* Only an overlapped socket lets one thread send while another one receives. */
int win32_socket(int family, int type)
{
    u_long on = 1;
    SOCKET made;

    need_winsock();
    made = WSASocketW(family, type, 0, NULL, 0, WSA_FLAG_OVERLAPPED | WSA_FLAG_NO_HANDLE_INHERIT);
    if (made == INVALID_SOCKET) {
        return win32_fail();
    }
    QH_ASSERT(made <= INT_MAX);
    if (ioctlsocket(made, (long)FIONBIO, &on) != 0) {
        (void)give_up((int)made, QH_ESYSTEM);
        return -1;
    }
    return (int)made;
}

static bool bind_to(int fd, const struct socket_address *address)
{
    return bind((SOCKET)fd, (const struct sockaddr *)address->opaque, (int)address->size) == 0;
}

/* Other errors, such as a lack of handles, say nothing about the address. */
bool socket_address_is_local(const struct socket_address *address)
{
    struct socket_address any_port = socket_address_with_port(address, 0);
    int fd = win32_socket(unpack(address).si_family, SOCK_STREAM);
    bool local;

    if (fd < 0) {
        return errno != EAFNOSUPPORT;
    }
    local = bind_to(fd, &any_port) || WSAGetLastError() != WSAEADDRNOTAVAIL;
    socket_close(fd);
    return local;
}

/* ---- connections ---- */

static bool set_option(int fd, int level, int name, DWORD value)
{
    return setsockopt((SOCKET)fd, level, name, (const char *)&value, sizeof value) == 0;
}

/* Windows gives up after ten probes. */
static void set_keep_alive(int fd, unsigned idle_ms, unsigned interval_ms)
{
    struct tcp_keepalive values = {1, idle_ms, interval_ms};
    DWORD size;

    (void)WSAIoctl((SOCKET)fd, SIO_KEEPALIVE_VALS, &values, sizeof values, NULL, 0, &size, NULL,
                   NULL);
}

void socket_keep_alive(int fd, unsigned every_s)
{
    set_keep_alive(fd, every_s * 1000u, SOCKET_ACKNOWLEDGE_MS / 5u);
}

QH_RESULT socket_connect(const struct socket_address *address, const struct socket_address *source,
                         unsigned segment_size, int *ret_fd)
{
    int family = unpack(address).si_family;
    int fd = win32_socket(family, SOCK_STREAM);

    if (fd < 0) {
        return errno == ENOMEM ? QH_ENOMEM : QH_ESYSTEM;
    }
    (void)segment_size; /* Windows does not let a program set TCP_MAXSEG. */
    /* Each only makes things better; none is needed. */
    (void)set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    (void)set_option(fd, IPPROTO_TCP, OPTION_MAXRT, SOCKET_ACKNOWLEDGE_MS / 1000u);
    socket_keep_alive(fd, 15);
    if (unpack(source).si_family == family && !bind_to(fd, source)) {
        return give_up(fd, QH_ESYSTEM);
    }
    if (connect((SOCKET)fd, (const struct sockaddr *)address->opaque, (int)address->size) != 0 &&
        WSAGetLastError() != WSAEWOULDBLOCK) {
        return give_up(fd, QH_ECONN);
    }
    *ret_fd = fd;
    return QH_OK;
}

/* No node runs on Windows. */
QH_RESULT socket_connect_local(const char *path, bool wait, int *ret_fd)
{
    (void)path;
    (void)wait;
    (void)ret_fd;
    errno = ENOTSUP;
    return QH_ESYSTEM;
}

int socket_peer_pid(int fd)
{
    (void)fd;
    return 0;
}

static bool get_option(int fd, int name, DWORD *ret_value)
{
    int size = sizeof *ret_value;

    return getsockopt((SOCKET)fd, SOL_SOCKET, name, (char *)ret_value, &size) == 0;
}

int socket_connect_error(int fd)
{
    DWORD code = 0;

    if (!get_option(fd, SO_ERROR, &code)) {
        code = GetLastError();
    }
    return code == 0 ? 0 : win32_errno(code);
}

/* Ending the reception would discard what has arrived. The peer ends that direction in turn. */
void socket_shutdown(int fd)
{
    (void)shutdown((SOCKET)fd, SD_SEND);
}

void socket_close(int fd)
{
    (void)closesocket((SOCKET)fd);
}

/* The option only stores the time. A receive that Winsock ends by timeout breaks the connection. */
bool socket_allow_wait(int fd, unsigned timeout_ms)
{
    return set_option(fd, SOL_SOCKET, SO_RCVTIMEO, timeout_ms);
}

static int limited(size_t size)
{
    return size < INT_MAX ? (int)size : INT_MAX;
}

ptrdiff_t socket_send(int fd, const void *base, size_t size)
{
    int count = send((SOCKET)fd, base, limited(size), 0);

    return count >= 0 ? count : win32_fail();
}

ptrdiff_t socket_receive(int fd, void *base, size_t room, bool wait)
{
    DWORD timeout_ms = 0;
    int count;

    if (wait && get_option(fd, SO_RCVTIMEO, &timeout_ms)) {
        (void)socket_poll_one(fd, SOCKET_IN, (int)timeout_ms);
    }
    count = recv((SOCKET)fd, base, limited(room), 0);
    return count >= 0 ? count : win32_fail();
}

/* ---- waiting ---- */

static void add(fd_set *set, int fd)
{
    QH_ASSERT(set->fd_count < FD_SETSIZE);
    set->fd_array[set->fd_count++] = (SOCKET)fd;
}

/* A failed connect() is an "exception". Other errors make a socket readable. */
bool socket_poll(struct socket_poll *entries, size_t count, int timeout_ms)
{
    struct timeval timeout = {timeout_ms / 1000, timeout_ms % 1000 * 1000};
    fd_set in, out, failed;
    bool any = false;

    in.fd_count = out.fd_count = failed.fd_count = 0;
    for (size_t i = 0; i < count; i++) {
        entries[i].ready = 0;
        if (entries[i].fd >= 0 && (entries[i].events & SOCKET_IN) != 0) {
            add(&in, entries[i].fd);
        }
        if (entries[i].fd >= 0 && (entries[i].events & SOCKET_OUT) != 0) {
            add(&out, entries[i].fd);
            add(&failed, entries[i].fd);
        }
    }
    if (in.fd_count + out.fd_count == 0) { /* select() would refuse */
        Sleep(timeout_ms < 0 ? INFINITE : (DWORD)timeout_ms);
        return false;
    }
    if (select(0, &in, &out, &failed, timeout_ms < 0 ? NULL : &timeout) == 0) {
        return false;
    }
    /* After an error of select() the sets are unchanged, so the caller tries each socket. */
    for (size_t i = 0; i < count; i++) {
        SOCKET one = (SOCKET)entries[i].fd;

        entries[i].ready =
            (short)((FD_ISSET(one, &in) ? SOCKET_IN : 0) |
                    (FD_ISSET(one, &out) || FD_ISSET(one, &failed) ? SOCKET_OUT : 0));
        any = any || entries[i].ready != 0;
    }
    return any;
}
