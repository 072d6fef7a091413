/* The kernel's table of TCP sockets. See connection.h. A line begins like this, with the local
 * address, the remote address and the state:
 *
 *    3: 0100007F:1DB1 0200007F:C350 01
 *
 * An address is one or four 32-bit words, each printed as a number in the machine's byte order. */
#include "chaos/connection.h"

#include <arpa/inet.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEX "[0-9A-F]"
#define WORD_LENGTH 8u
#define STATE_ESTABLISHED "01"

static void read_words(const char *text, size_t count, struct in6_addr *ret_address)
{
    for (size_t i = 0; i < count; i++) {
        char digits[WORD_LENGTH + 1] = "";

        memcpy(digits, text + i * WORD_LENGTH, WORD_LENGTH);
        ret_address->s6_addr32[i] = (uint32_t)strtoul(digits, NULL, 16);
    }
}

bool connection_parse(const char *line, struct connection *ret_connection)
{
    char near_port[5], far[4 * WORD_LENGTH + 1], far_port[5], state[3];
    struct in6_addr address = {0};
    const void *bytes = &address;
    size_t length;
    int family;

    if (sscanf(line, " %*[0-9]: %*" HEX ":%4" HEX " %32" HEX ":%4" HEX " %2" HEX, near_port, far,
               far_port, state) != 4 ||
        strcmp(state, STATE_ESTABLISHED) != 0) {
        return false;
    }
    length = strlen(far);
    if (length != WORD_LENGTH && length != sizeof(far) - 1) {
        return false;
    }
    read_words(far, length / WORD_LENGTH, &address);
    family = length == WORD_LENGTH ? AF_INET : AF_INET6;
    if (family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&address)) {
        family = AF_INET;
        bytes = &address.s6_addr32[3];
    }
    *ret_connection = (struct connection){.family = family,
                                          .far_port = (unsigned)strtoul(far_port, NULL, 16),
                                          .near_port = (unsigned)strtoul(near_port, NULL, 16)};
    (void)inet_ntop(family, bytes, ret_connection->far_address, INET6_ADDRSTRLEN);
    return true;
}
