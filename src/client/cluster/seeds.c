/* Makes and compares the digests of configured endpoints. See seeds.h. */
#include "client/cluster/seeds.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/os/socket.h"

#define TEXT_ROOM (CONFIG_HOST_LENGTH_MAX + 16u)
_Static_assert(TEXT_ROOM >= SOCKET_ADDRESS_TEXT_ROOM, "an address fits");

/* Hosts that host_equal() calls equal get the same text. */
static void canonical_host(const char *host, char ret_text[TEXT_ROOM])
{
    struct socket_address address;
    size_t length = strlen(host);

    if (socket_address_parse(host, 0, &address)) {
        socket_address_text(&address, ret_text);
        return;
    }
    if (length > 0 && host[length - 1] == '.') {
        length--;
    }
    for (size_t i = 0; i < length; i++) {
        ret_text[i] = (char)(host[i] >= 'A' && host[i] <= 'Z' ? host[i] - 'A' + 'a' : host[i]);
    }
    ret_text[length] = '\0';
}

struct seeds seeds_of(const struct client_config *config)
{
    struct seeds seeds = {.count = config->endpoint_count};

    for (size_t i = 0; i < seeds.count; i++) {
        uint8_t digest[crypto_generichash_BYTES_MIN];
        char host[TEXT_ROOM], text[TEXT_ROOM + sizeof " 65535"];

        canonical_host(config->endpoints[i].host, host);
        (void)snprintf(text, sizeof text, "%s %u", host, config->endpoints[i].port);
        (void)crypto_generichash(digest, sizeof digest, (const uint8_t *)text, strlen(text), NULL,
                                 0);
        memcpy(seeds.digests[i], digest, SEEDS_DIGEST_SIZE);
    }
    return seeds;
}

/* Returns how many of @seeds are among @others. */
static size_t count_among(const struct seeds *seeds, const struct seeds *others)
{
    size_t count = 0;

    for (size_t i = 0; i < seeds->count; i++) {
        for (size_t k = 0; k < others->count; k++) {
            if (memcmp(seeds->digests[i], others->digests[k], SEEDS_DIGEST_SIZE) == 0) {
                count++;
                break;
            }
        }
    }
    return count;
}

bool seeds_equal(const struct seeds *left, const struct seeds *right)
{
    return count_among(left, right) == left->count && count_among(right, left) == right->count;
}

bool seeds_are_disjoint(const struct seeds *left, const struct seeds *right)
{
    return left->count > 0 && right->count > 0 && count_among(left, right) == 0;
}
