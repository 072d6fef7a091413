/* Reads an established TCP connection from a line of /proc/net/tcp or /proc/net/tcp6. Pure.
 * Thread: any. */
#ifndef QH_CHAOS_CONNECTION_H
#define QH_CHAOS_CONNECTION_H

#include <netinet/in.h>
#include <stdbool.h>

struct connection {
    int family; /* of the packets: AF_INET also for an IPv4 peer of an IPv6 socket */
    char far_address[INET6_ADDRSTRLEN];
    unsigned far_port, near_port;
};

/* Returns false for the table's heading, for a socket in another state, and for any other text. */
bool connection_parse(const char *line, struct connection *ret_connection);

#endif
