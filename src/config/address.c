/* Parses the addresses in configuration files. See address.h. */
#include "config/address.h"

#include <string.h>

#include "base/number.h"
#include "base/os/socket.h"
#include "base/text.h"

#define ADDRESS_LABEL_LENGTH_MAX 63u /* RFC 1035 */

/* Returns 4 for an IPv4 address, 16 for an IPv6 address, and otherwise 0. */
static size_t ip_size(const char *text)
{
    uint8_t ip[16];

    return socket_parse_ip(text, ip);
}

bool config_ip_valid(const char *text)
{
    return ip_size(text) != 0;
}

bool config_host_is_any(const char *text)
{
    static const uint8_t any[16];
    uint8_t ip[16];
    size_t size = socket_parse_ip(text, ip);

    return size != 0 && memcmp(ip, any, size) == 0;
}

bool config_host_is_loopback(const char *text)
{
    static const uint8_t v6_loopback[16] = {[15] = 1};
    uint8_t ip[16];
    size_t size = socket_parse_ip(text, ip);

    return size == 4 ? ip[0] == 127 : size == 16 && memcmp(ip, v6_loopback, size) == 0;
}

/* Returns the length of the name without its final dot. */
static size_t name_length(const char *text)
{
    size_t length = strlen(text);

    return length > 0 && text[length - 1] == '.' ? length - 1 : length;
}

/* A name has labels of letters, digits, '-' and '_', separated by dots. Refuse a numeric last label
 * as a mistyped IPv4 address, because resolvers would take 10.1 for 10.0.0.1. */
static bool is_name(const char *text)
{
    size_t length = name_length(text);
    size_t label = 0;
    bool digits = true;

    if (length == 0 || length > CONFIG_HOST_LENGTH_MAX) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        char c = text[i];

        if (c == '.') {
            if (label == 0 || text[i - 1] == '-') {
                return false;
            }
            label = 0;
            digits = true;
            continue;
        }
        if (!text_is_alnum(c, "-_") || (label == 0 && c == '-') ||
            ++label > ADDRESS_LABEL_LENGTH_MAX) {
            return false;
        }
        digits = digits && c >= '0' && c <= '9';
    }
    return label > 0 && !digits && text[length - 1] != '-';
}

bool config_host_valid(const char *text)
{
    return config_ip_valid(text) || is_name(text);
}

/* The longest name loses its final dot, for which older builds have no room. The dot means nothing
 * there, because no search domain fits behind such a name. */
void config_host_copy(const char *text, char ret_host[CONFIG_HOST_LENGTH_MAX + 1])
{
    size_t length = strnlen(text, CONFIG_HOST_LENGTH_MAX);

    memcpy(ret_host, text, length);
    ret_host[length] = '\0';
}

/* Accept 1 to 65,535, without a sign or leading zero. */
static bool parse_port(const char *text, uint16_t *ret_port)
{
    unsigned port;

    if (text[0] == '0' || !number_parse(text, 1, UINT16_MAX, &port)) {
        return false;
    }
    *ret_port = (uint16_t)port;
    return true;
}

QH_RESULT config_address_parse(const char *text, struct config_address *ret_address)
{
    struct config_address address = {0};
    char host[CONFIG_HOST_LENGTH_MAX + 2] = "";
    const char *colon = strrchr(text, ':');
    bool brackets = text[0] == '[';
    size_t length;

    if (colon == NULL || (brackets && (colon < text + 2 || colon[-1] != ']'))) {
        return QH_EINVAL;
    }
    length = (size_t)(colon - text) - (brackets ? 2 : 0);
    if (length >= sizeof host || !parse_port(colon + 1, &address.port)) {
        return QH_EINVAL;
    }
    memcpy(host, text + (brackets ? 1 : 0), length);
    if (brackets ? ip_size(host) != 16 : (ip_size(host) != 4 && !is_name(host))) {
        return QH_EINVAL;
    }
    config_host_copy(host, address.host);
    *ret_address = address;
    return QH_OK;
}
