/* Reads Linux's measurements of a TCP connection. */
#include "base/os/tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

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
