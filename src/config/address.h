/* Parses the addresses in configurations: HOST:PORT, [V6]:PORT, and hosts without a port. It does
 * not resolve names. Thread: any. */
#ifndef QH_CONFIG_ADDRESS_H
#define QH_CONFIG_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define CONFIG_HOST_LENGTH_MAX 253u

struct config_address {
    char host[CONFIG_HOST_LENGTH_MAX + 1]; /* without brackets */
    uint16_t port;
};

/* HOST:PORT or [V6]:PORT. Errors: QH_EINVAL. */
QH_RESULT config_address_parse(const char *text, struct config_address *ret_address);

/* An IPv4 or IPv6 address, without brackets. A link-local one may have a zone: fe80::1%eth0. */
bool config_ip_valid(const char *text);
/* An IPv4 or IPv6 address, or a DNS name, which may end with a dot. */
bool config_host_valid(const char *text);
/* Store a valid host. */
void config_host_copy(const char *text, char ret_host[CONFIG_HOST_LENGTH_MAX + 1]);
/* 0.0.0.0 or ::, to which nobody can connect. */
bool config_host_is_any(const char *text);
/* An address in 127.0.0.0/8, or ::1. A name, such as localhost, is not accepted. */
bool config_host_is_loopback(const char *text);

#endif
