/* Reads Linux's measurements of a TCP connection. */
#include "base/os/tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#ifndef SO_MEMINFO
#define SO_MEMINFO 55 /* since Linux 4.12 */
#endif

bool tcp_round_trip(int fd, double *ret_ms)
{
    struct sockaddr_storage peer;
    struct tcp_info info = {0};
    socklen_t size = sizeof peer;

    if (getpeername(fd, (struct sockaddr *)&peer, &size) != 0) {
        return false;
    }
    size = sizeof info;
    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    *ret_ms = info.tcpi_rtt / 1000.0;
    return true;
}

bool tcp_has_gap(int fd, unsigned size)
{
    struct tcp_info info = {0};
    uint32_t held = 0; /* The first number of SO_MEMINFO is the memory of the received packets. */
    int queued = 0;

    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
    if (info.tcpi_state != TCP_ESTABLISHED || info.tcpi_snd_mss <= size) {
        return false;
    }
    if (info.tcpi_retrans > 0 && ioctl(fd, TIOCOUTQ, &queued) == 0 && (unsigned)queued > size) {
        return true;
    }
    (void)getsockopt(fd, SOL_SOCKET, SO_MEMINFO, &held, &(socklen_t){sizeof held});
    return held > 0 && ioctl(fd, FIONREAD, &queued) == 0 && queued == 0;
}

void tcp_limit_segments(int fd, unsigned size)
{
    if (size != 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &size, sizeof size);
    }
}
