/* Chooses between 0.0.0.0 and "::" for hosts with a name. */
#include "cli/deploy/listen.h"

#include "base/clock.h"
#include "base/resolver.h"

/* A loopback address says nothing about how other machines reach the host. */
static bool has_only_ipv4(const char *name)
{
    struct resolver_answer answer;
    bool ipv4 = false;

    resolver_peek(name, 0, &answer);
    for (unsigned i = 0; i < answer.count; i++) {
        if (socket_address_is_loopback(&answer.addresses[i])) {
            continue;
        }
        if (socket_address_is_ipv6(&answer.addresses[i])) {
            return false;
        }
        ipv4 = true;
    }
    return ipv4;
}

void deploy_listen_choose(struct deploy_config *config)
{
    uint64_t until_ms = clock_monotonic_ms() + RESOLVER_LATE_MS;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (config->hosts[i].listens_anywhere) {
            resolver_start(config->hosts[i].address);
        }
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        struct deploy_host *host = &config->hosts[i];

        resolver_wait(host->address, until_ms);
        if (host->listens_anywhere && has_only_ipv4(host->address)) {
            config_host_copy("0.0.0.0", host->listen);
        }
    }
}
