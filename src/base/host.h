/* Compares and classifies hosts, which are DNS names or numeric addresses without brackets. It asks
 * no name server, and does not depend on the locale.
 *
 * Thread: any. */
#ifndef QH_BASE_HOST_H
#define QH_BASE_HOST_H

#include <stdbool.h>

/* Returns false for "", for an IPv4 address, and for text with a colon, as IPv6 addresses have. */
bool host_is_name(const char *host);

/* Names are equal in any case, and with or without a final dot. IPv6 addresses are equal in any
 * notation, if their zones are the same. */
bool host_equal(const char *left, const char *right);

/* The same, but also true for each other spelling that leads to the same numeric address: an IPv4
 * address within an IPv6 address, short and hexadecimal forms such as 0x7f.1, and any zone. */
bool host_is_alias(const char *left, const char *right);

#endif
