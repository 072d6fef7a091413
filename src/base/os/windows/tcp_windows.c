/* Reads Windows' measurements of a TCP connection. They exist since Windows 10 version 1703. */
#include "base/os/tcp.h"

#include <winsock2.h>

#include <mstcpip.h>

bool tcp_round_trip(int fd, double *ret_ms)
{
    fd_set writable = {1, {(SOCKET)fd}};
    struct timeval now = {0, 0};
    DWORD version = 0, size;
    TCP_INFO_v0 info;

    /* getpeername() would already succeed while the socket is connecting. */
    if (select(0, NULL, &writable, NULL, &now) != 1) {
        return false;
    }
    *ret_ms = WSAIoctl((SOCKET)fd, SIO_TCP_INFO, &version, sizeof version, &info, sizeof info,
                       &size, NULL, NULL) == 0
                  ? info.RttUs / 1000.0
                  : 0;
    return true;
}

/* A new connection could not have smaller segments, so the answer would be of no use. */
bool tcp_has_gap(int fd, unsigned size)
{
    (void)fd;
    (void)size;
    return false;
}
