/* Compares and classifies hosts. */
#include "base/host.h"

#include <stdlib.h>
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

/* Read one to four numbers of C, of which the last fills the remaining bytes. */
static bool parse_ipv4(const char *text, uint8_t ret_ip[4])
{
    for (unsigned at = 0; at < 4 && text[0] >= '0' && text[0] <= '9'; at++) {
        char *end;
        unsigned long long number = strtoull(text, &end, 0);

        if (end[0] == '\0' || strcmp(end, ".") == 0) {
            for (unsigned i = 4; i-- > at; number >>= 8) {
                ret_ip[i] = (uint8_t)number;
            }
            return number == 0;
        }
        if (end[0] != '.' || number > UINT8_MAX) {
            return false;
        }
        ret_ip[at] = (uint8_t)number;
        text = end + 1;
    }
    return false;
}

/* An IPv4 address becomes ::ffff:a.b.c.d. */
static bool parse_as_ipv6(const char *text, uint8_t ret_ip[16])
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

    if (socket_parse_ip(text, ret_ip) == 16) {
        return true;
    }
    memcpy(ret_ip, mapped, sizeof mapped);
    return parse_ipv4(text, ret_ip + sizeof mapped);
}

bool host_is_alias(const char *left, const char *right)
{
    uint8_t left_ip[16], right_ip[16];

    if (parse_as_ipv6(left, left_ip) && parse_as_ipv6(right, right_ip)) {
        return memcmp(left_ip, right_ip, 16) == 0;
    }
    return left[0] != '\0' && host_equal(left, right);
}
