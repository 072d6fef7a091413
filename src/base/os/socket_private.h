/* What the sockets of each system give to socket.c. */
#ifndef QH_BASE_OS_SOCKET_PRIVATE_H
#define QH_BASE_OS_SOCKET_PRIVATE_H

#include "base/os/socket.h"

/* Read a numeric address without a zone, as inet_pton() does. */
bool socket_read_ip(bool ipv6, const char *text, uint8_t ret_ip[16]);
/* Convert an address that socket_parse_ip() accepts. Returns false if its zone does not exist. */
bool socket_read_address(const char *text, struct socket_address *ret_address);

#endif
