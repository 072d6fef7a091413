/* Drops, delays or limits a node's packets. The rules match only the cluster's ports, so ssh and
 * other traffic on the host are not affected. */
#include "chaos/kinds.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/connection.h"
#include "chaos/firewall.h"

static bool affects(const struct fault *fault, enum firewall_chain chain)
{
    return fault->direction != (chain == FIREWALL_OUT ? FAULT_IN : FAULT_OUT);
}

/* ---- the cluster's traffic ---- */

/* Finish a rule of @chain with the action for matching packets. */
static void write_verdict(const struct site *site, enum firewall_chain chain, FILE *rules)
{
    const struct fault *fault = &site->task->fault;
    char old[FIREWALL_CHAIN_ROOM];

    if (fault_holds_packets(fault->kind)) {
        firewall_write_queue(site, chain, rules);
    } else if (fault->kind == FAULT_LOSS || (fault->kind == FAULT_FADE && !site->second_phase)) {
        (void)fprintf(rules, " -m statistic --mode random --probability %.2f -j DROP\n",
                      (double)fault->amount / 100);
    } else if (fault->kind == FAULT_FORGET) {
        firewall_name_chain(site, FIREWALL_OLD, old);
        (void)fprintf(rules, " -j %s\n", old);
    } else if (fault->kind == FAULT_FLAP && site->second_phase) {
        (void)fputs(" -j RETURN\n", rules);
    } else {
        (void)fputs(" -j DROP\n", rules);
    }
}

/* Write the rules of one direction. With an @address, they match this node's connections to that
 * peer, and the peer's connections to this node. Without one, they match all connections to
 * this node's @port. */
static void write_direction(const struct site *site, enum firewall_chain chain, const char *address,
                            unsigned port, unsigned own_port, FILE *rules)
{
    bool out = chain == FIREWALL_OUT;
    char far = out ? 'd' : 's', near = out ? 's' : 'd'; /* destination or source */
    char name[FIREWALL_CHAIN_ROOM];

    if (!affects(&site->task->fault, chain)) {
        return;
    }
    firewall_name_chain(site, chain, name);
    if (address != NULL) {
        (void)fprintf(rules, "-A %s -p tcp -%c %s --%cport %u", name, far, address, far, port);
        write_verdict(site, chain, rules);
        (void)fprintf(rules, "-A %s -p tcp -%c %s --%cport %u", name, far, address, near, own_port);
    } else {
        (void)fprintf(rules, "-A %s -p tcp --%cport %u", name, near, port);
    }
    write_verdict(site, chain, rules);
}

/* With @of_clients, @port and the node's own are ports for clients. */
static void write_matches(const struct site *site, const char *address, unsigned port,
                          bool of_clients, FILE *rules)
{
    const struct node_config *config = site->config;
    unsigned own_port = of_clients ? config->client_listen.port : config->peer_listen.port;

    write_direction(site, FIREWALL_OUT, address, port, own_port, rules);
    write_direction(site, FIREWALL_IN, address, port, own_port, rules);
}

/* Write rules for the addresses of peer @index in @family. */
static void write_peer(const struct site *site, unsigned index, int family, FILE *rules)
{
    char address[INET6_ADDRSTRLEN];

    for (const struct addrinfo *at = site->peers[index]; at != NULL; at = at->ai_next) {
        if (at->ai_family == family && getnameinfo(at->ai_addr, at->ai_addrlen, address,
                                                   sizeof(address), NULL, 0, NI_NUMERICHOST) == 0) {
            write_matches(site, address, site->task->peers[index].port,
                          site->task->peers[index].of_clients, rules);
        }
    }
}

/* ---- forgotten connections ---- */

static bool is_of_cluster(const struct site *site, const struct connection *connection)
{
    for (unsigned i = 0; i < site->task->peer_count; i++) {
        if (connection->far_port == site->task->peers[i].port) {
            return true;
        }
    }
    return connection->near_port == site->config->peer_listen.port ||
           connection->near_port == site->config->client_listen.port;
}

/* Write rules that drop the packets of each connection that is open now. They see only the packets
 * that write_matches() has selected. */
static void write_connections(const struct site *site, FILE *table, int family, FILE *rules)
{
    char name[FIREWALL_CHAIN_ROOM], line[512];
    struct connection old;

    firewall_name_chain(site, FIREWALL_OLD, name);
    while (fgets(line, sizeof(line), table) != NULL) {
        if (connection_parse(line, &old) && old.family == family && is_of_cluster(site, &old)) {
            (void)fprintf(rules, "-A %s -p tcp -d %s --dport %u --sport %u -j DROP\n", name,
                          old.far_address, old.far_port, old.near_port);
            (void)fprintf(rules, "-A %s -p tcp -s %s --sport %u --dport %u -j DROP\n", name,
                          old.far_address, old.far_port, old.near_port);
        }
    }
}

/* A socket of IPv6 can have a peer of IPv4, so both tables are read for each family. */
static QH_RESULT write_forgotten(struct site *site, int family, FILE *rules)
{
    static const char *const paths[] = {"/proc/self/net/tcp", "/proc/self/net/tcp6"};

    for (unsigned i = 0; i < 2; i++) {
        FILE *table = fopen(paths[i], "re");

        if (table != NULL) {
            write_connections(site, table, family, rules);
            (void)fclose(table);
        } else if (i == 0) { /* a machine without IPv6 has no second table */
            return site_fail_errno(site, paths[i]);
        }
    }
    return QH_OK;
}

/* ---- the fault ---- */

static enum qh_err write_rules(struct site *site, int family, FILE *rules)
{
    const struct fault *fault = &site->task->fault;
    bool paused = fault->kind == FAULT_PAUSE;

    for (unsigned i = 0; i < site->task->peer_count; i++) {
        write_peer(site, i, family, rules);
    }
    if (paused) {
        write_matches(site, NULL, site->config->peer_listen.port, false, rules);
    }
    if ((fault->clients || paused) && node_kind_serves(site->config->kind)) {
        write_matches(site, NULL, site->config->client_listen.port, true, rules);
    }
    return fault->kind == FAULT_FORGET ? write_forgotten(site, family, rules) : QH_OK;
}

/* The connection over which this agent was started must not be cut. */
static QH_RESULT check_ssh(struct site *site)
{
    const char *connection = getenv("SSH_CONNECTION"); /* two addresses, each with its port */
    const char *port = connection != NULL ? strrchr(connection, ' ') : NULL;
    unsigned long number = port != NULL ? strtoul(port, NULL, 10) : 0;

    return number != 0 && (number == site->config->peer_listen.port ||
                           number == site->config->client_listen.port)
               ? site_fail(site, "ssh uses port %lu of the node, so this would cut it", number)
               : QH_OK;
}

/* This runs in the host's network namespace, because DNS in the node's may have a fault. */
static QH_RESULT resolve_peers(struct site *site)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};

    for (unsigned i = 0; i < site->task->peer_count; i++) {
        const char *host = site->task->peers[i].host;
        int error = site->peers[i] == NULL ? getaddrinfo(host, NULL, &hints, &site->peers[i]) : 0;

        if (error != 0) {
            return site_fail(site, "%s: %s: make this name resolve on the host", host,
                             gai_strerror(error));
        }
    }
    return QH_OK;
}

QH_RESULT network_check(struct site *site)
{
    enum qh_err err = check_ssh(site);

    if (err == QH_OK) {
        err = resolve_peers(site);
    }
    return err == QH_OK ? firewall_check(site) : err;
}

static QH_RESULT start_queue(struct site *site, enum firewall_chain chain)
{
    const struct fault *fault = &site->task->fault;
    unsigned amount = (unsigned)fault->amount;
    const struct queue_line line = {.delay_ms = fault->kind == FAULT_DELAY ? amount : 0,
                                    .rate_kbit = fault->kind == FAULT_BANDWIDTH ? amount : 0,
                                    .size_max = fault->kind == FAULT_NARROW ? amount : 0};

    if (!fault_holds_packets(fault->kind) || !affects(fault, chain)) {
        return QH_OK;
    }
    return firewall_start_queue(site, chain, line);
}

QH_RESULT network_begin(struct site *site)
{
    enum qh_err err = start_queue(site, FIREWALL_IN);

    if (err == QH_OK) {
        err = start_queue(site, FIREWALL_OUT);
    }
    return err == QH_OK ? firewall_add(site, write_rules) : err;
}

QH_RESULT network_change_phase(struct site *site)
{
    return firewall_add(site, write_rules);
}
