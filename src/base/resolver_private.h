/* A function of resolver.c for resolver_text.c. */
#ifndef QH_BASE_RESOLVER_PRIVATE_H
#define QH_BASE_RESOLVER_PRIVATE_H

#include "base/os/socket.h"

/* Give @name these addresses, whose port is 0, unless it has some. */
void resolver_remember(const char *name, const struct socket_address *addresses, unsigned count);

#endif
