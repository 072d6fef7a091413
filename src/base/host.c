/* Compares and classifies hosts. */
#include "base/host.h"

#include <string.h>

#include "base/os/socket.h"

bool host_is_name(const char *host)
{
    uint8_t ip[16];

    return host[0] != '\0' && strchr(host, ':') == NULL && socket_parse_ip(host, ip) == 0;
}

static size_t length_without_dot(const char *name)
{
    size_t length = strlen(name);

    return length > 1 && name[length - 1] == '.' ? length - 1 : length;
}

static int lower(char c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

static bool names_equal(const char *left, const char *right)
{
    size_t length = length_without_dot(left);

    if (length != length_without_dot(right)) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        if (lower(left[i]) != lower(right[i])) {
            return false;
        }
    }
    return true;
}

static bool ipv6_equal(const char *left, const char *right)
{
    uint8_t left_ip[16], right_ip[16];

    return socket_parse_ip(left, left_ip) == 16 && socket_parse_ip(right, right_ip) == 16 &&
           memcmp(left_ip, right_ip, 16) == 0 &&
           strcmp(left + strcspn(left, "%"), right + strcspn(right, "%")) == 0;
}

bool host_equal(const char *left, const char *right)
{
    if (strchr(left, ':') != NULL) {
        return strcmp(left, right) == 0 || ipv6_equal(left, right);
    }
    return names_equal(left, right);
}
