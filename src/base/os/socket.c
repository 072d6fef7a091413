/* The functions of socket.h that are the same on all systems. */
#include "base/os/socket.h"

#include <string.h>

#include "base/os/socket_private.h"

#define IPV6_TEXT_ROOM 46u  /* INET6_ADDRSTRLEN */
#define ZONE_LENGTH_MAX 15u /* Linux's limit on all systems, because nodes pass addresses on */

/* A zone is the name or the index of a network interface. */
static bool is_zone(const char *text)
{
    size_t length =
        strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");

    return length > 0 && length <= ZONE_LENGTH_MAX && text[length] == '\0';
}

size_t socket_parse_ip(const char *text, uint8_t ret_ip[16])
{
    size_t length = strcspn(text, "%");
    char bare[IPV6_TEXT_ROOM] = "";

    if (socket_read_ip(false, text, ret_ip)) {
        return 4;
    }
    if (length >= sizeof bare || (text[length] == '%' && !is_zone(text + length + 1))) {
        return 0;
    }
    memcpy(bare, text, length);
    if (!socket_read_ip(true, bare, ret_ip)) {
        return 0;
    }
    return text[length] == '\0' || (ret_ip[0] == 0xfe && (ret_ip[1] & 0xc0) == 0x80) ? 16 : 0;
}

bool socket_address_parse(const char *text, uint16_t port, struct socket_address *ret_address)
{
    struct socket_address address;
    uint8_t ip[16];

    if (socket_parse_ip(text, ip) == 0 || !socket_read_address(text, &address)) {
        return false;
    }
    *ret_address = socket_address_with_port(&address, port);
    return true;
}

bool socket_address_equal(const struct socket_address *left, const struct socket_address *right)
{
    return left->size == right->size && memcmp(left->opaque, right->opaque, left->size) == 0;
}

unsigned socket_address_find(const struct socket_address *list, unsigned count,
                             const struct socket_address *address)
{
    unsigned index = 0;

    while (index < count && !socket_address_equal(&list[index], address)) {
        index++;
    }
    return index;
}

bool socket_poll_one(int fd, short events, int timeout_ms)
{
    return socket_poll(&(struct socket_poll){.fd = fd, .events = events}, 1, timeout_ms);
}
