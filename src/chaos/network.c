/* Faults of the network. See network.h.
 *
 * Each fault has two chains of its own in the table "mangle", QHC-NUMBER-out and QHC-NUMBER-in. One
 * atomic call of iptables-restore creates both chains, and another call removes them. */
#include "chaos/network.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "chaos/program.h"
#include "chaos/queue.h"

#define CHAIN_ROOM 24u
#define FIRST_QUEUE 20000u
#define QUEUES 40000u
#define STATUS_BUSY 4 /* RESOURCE_PROBLEM of xtables.h: another program holds the lock */

/* IPv4 and IPv6 have separate programs. */
static const struct family {
    int family;
    const char *list, *restore;
} families[2] = {{AF_INET, "iptables", "iptables-restore"},
                 {AF_INET6, "ip6tables", "ip6tables-restore"}};

static void name_chain(const struct site *site, bool out, char ret_name[CHAIN_ROOM])
{
    (void)snprintf(ret_name, CHAIN_ROOM, "QHC-%08" PRIx32 "-%s", site_number(site),
                   out ? "out" : "in");
}

static uint16_t queue_number(const struct site *site)
{
    return (uint16_t)(FIRST_QUEUE + site_number(site) % QUEUES);
}

/* ---- rules ---- */

/* Finish a rule with the action for matching packets. */
static void write_verdict(const struct site *site, FILE *rules)
{
    const struct fault *fault = &site->task->fault;

    if (fault->kind == FAULT_DELAY) {
        (void)fprintf(rules, " -j NFQUEUE --queue-num %u --queue-bypass\n", queue_number(site));
    } else if (fault->kind == FAULT_LOSS) {
        (void)fprintf(rules, " -m statistic --mode random --probability %.2f -j DROP\n",
                      (double)fault->amount / 100);
    } else {
        (void)fputs(" -j DROP\n", rules);
    }
}

/* Write the rules for each direction that the fault affects. With an @address, they match this
 * node's connections to that peer, and the peer's connections to this node. Without one, they match
 * the connections of clients. */
static void write_matches(const struct site *site, const char *address, unsigned port, FILE *rules)
{
    for (int out = 1; out >= 0; out--) {
        char far = out ? 'd' : 's', near = out ? 's' : 'd'; /* destination or source */
        char chain[CHAIN_ROOM];

        if (site->task->fault.direction == (out ? FAULT_IN : FAULT_OUT)) {
            continue;
        }
        name_chain(site, out, chain);
        if (address != NULL) {
            (void)fprintf(rules, "-A %s -p tcp -%c %s --%cport %u", chain, far, address, far, port);
            write_verdict(site, rules);
            (void)fprintf(rules, "-A %s -p tcp -%c %s --%cport %u", chain, far, address, near,
                          site->config->peer_listen.port);
        } else {
            (void)fprintf(rules, "-A %s -p tcp --%cport %u", chain, near, port);
        }
        write_verdict(site, rules);
    }
}

/* Resolve @peer, and write rules for its numeric addresses in @family. */
static QH_RESULT write_addresses(struct site *site, const struct task_peer *peer, int family,
                                 FILE *rules)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char address[INET6_ADDRSTRLEN];
    int error = getaddrinfo(peer->host, NULL, &hints, &found);

    if (error != 0) {
        return site_fail(site, "%s: %s", peer->host, gai_strerror(error));
    }
    for (const struct addrinfo *at = found; at != NULL; at = at->ai_next) {
        if (at->ai_family == family && getnameinfo(at->ai_addr, at->ai_addrlen, address,
                                                   sizeof(address), NULL, 0, NI_NUMERICHOST) == 0) {
            write_matches(site, address, peer->port, rules);
        }
    }
    freeaddrinfo(found);
    return QH_OK;
}

static QH_RESULT write_rules(struct site *site, int family, FILE *rules)
{
    const struct fault *fault = &site->task->fault;
    char in[CHAIN_ROOM], out[CHAIN_ROOM];
    enum qh_err err = QH_OK;

    name_chain(site, false, in);
    name_chain(site, true, out);
    (void)fprintf(rules, "*mangle\n:%s - [0:0]\n:%s - [0:0]\n", in, out);
    for (unsigned i = 0; err == QH_OK && i < site->task->peer_count; i++) {
        err = write_addresses(site, &site->task->peers[i], family, rules);
    }
    if (fault->clients && node_kind_serves(site->config->kind)) {
        write_matches(site, NULL, site->config->client_listen.port, rules);
    }
    (void)fprintf(rules, "-I INPUT -j %s\n-I OUTPUT -j %s\nCOMMIT\n", in, out);
    return err;
}

static QH_RESULT add_rules(struct site *site, const struct family *family)
{
    const char *const arguments[] = {family->restore, "--noflush", "-w", "10", NULL};
    char *text = NULL;
    size_t size = 0;
    FILE *rules = open_memstream(&text, &size);
    enum qh_err err;

    if (rules == NULL) {
        return site_fail(site, "out of memory");
    }
    err = write_rules(site, family->family, rules);
    if (fclose(rules) != 0) {
        err = site_fail(site, "out of memory");
    }
    /* A machine without IPv6 needs no IPv6 rules, and may have no table for them. */
    if (err == QH_OK && (family->family == AF_INET || (strstr(text, "-A ") != NULL &&
                                                       access("/proc/net/if_inet6", F_OK) == 0))) {
        err = site_run(site, arguments, text);
    }
    free(text);
    return err;
}

static bool has_rules(const struct site *site, const struct family *family)
{
    char chain[CHAIN_ROOM];
    struct process_run run = {
        .arguments.list = {family->list, "-w", "10", "-t", "mangle", "-S", chain}};
    enum qh_err err;

    name_chain(site, true, chain);
    err = program_run(&run, 20000);
    process_run_close(&run);
    if (err != QH_OK) {
        return err != QH_ENOTFOUND; /* remove_rules() will report the error */
    }
    return run.status == 0 || run.status == STATUS_BUSY;
}

static QH_RESULT remove_rules(struct site *site, const struct family *family)
{
    const char *const arguments[] = {family->restore, "--noflush", "-w", "10", NULL};
    char in[CHAIN_ROOM], out[CHAIN_ROOM];
    char text[400];

    name_chain(site, false, in);
    name_chain(site, true, out);
    (void)snprintf(text, sizeof(text),
                   "*mangle\n-D INPUT -j %s\n-D OUTPUT -j %s\n-F %s\n-F %s\n-X %s\n-X %s\nCOMMIT\n",
                   in, out, in, out, in, out);
    return site_run(site, arguments, text);
}

/* ---- delays ---- */

/* A child process delays the packets. The child is killed when this process dies. */
static QH_RESULT start_delay(struct site *site)
{
    struct queue *queue = NULL;
    enum qh_err err = queue_new(queue_number(site), (unsigned)site->task->fault.amount, &queue);

    if (err != QH_OK) {
        return site_fail(site, "packets cannot be delayed: %s", err_message(err));
    }
    err = process_fork(SIGKILL, &site->helper);
    if (err == QH_OK && site->helper.pid == 0) {
        _exit(queue_run(queue, 0) == QH_OK ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    queue_free(queue);
    return err == QH_OK ? QH_OK : site_fail(site, "no process for the delay");
}

/* ---- the fault ---- */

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

QH_RESULT network_check(struct site *site)
{
    const char *const arguments[] = {"iptables", "-w", "10", "-t", "mangle", "-S", "OUTPUT", NULL};
    enum qh_err err = check_ssh(site);

    if (err == QH_OK) {
        err = site_enter_network(site);
    }
    return err == QH_OK ? site_run(site, arguments, NULL) : err;
}

QH_RESULT network_begin(struct site *site)
{
    enum qh_err err = site_enter_network(site);

    if (err == QH_OK && site->task->fault.kind == FAULT_DELAY) {
        err = start_delay(site);
    }
    for (unsigned i = 0; err == QH_OK && i < 2; i++) {
        err = add_rules(site, &families[i]);
    }
    return err;
}

QH_RESULT network_end(struct site *site)
{
    enum qh_err err = site_enter_network(site);

    for (unsigned i = 0; err == QH_OK && i < 2; i++) {
        if (has_rules(site, &families[i])) {
            err = remove_rules(site, &families[i]);
        }
    }
    process_kill(&site->helper); /* after the rules, so that no packet is lost */
    return err;
}
