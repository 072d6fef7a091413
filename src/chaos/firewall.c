/* The iptables rules of a fault. See firewall.h.
 *
 * Each fault has chains of its own, such as QHC-NUMBER-out and QHC-NUMBER-in. One atomic call of
 * iptables-restore creates the chains, and another call removes them. */
#include "chaos/firewall.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "chaos/program.h"

#define FIRST_QUEUE 20000u
#define QUEUES 40000u
#define STATUS_BUSY 4 /* RESOURCE_PROBLEM of xtables.h: another program holds the lock */

/* IPv4 and IPv6 have separate programs. */
static const struct family {
    int family;
    const char *list, *restore;
} families[2] = {{AF_INET, "iptables", "iptables-restore"},
                 {AF_INET6, "ip6tables", "ip6tables-restore"}};

void firewall_name_chain(const struct site *site, enum firewall_chain chain,
                         char ret_name[FIREWALL_CHAIN_ROOM])
{
    static const char *const ends[] = {
        [FIREWALL_IN] = "in", [FIREWALL_OUT] = "out", [FIREWALL_OLD] = "old"};

    (void)snprintf(ret_name, FIREWALL_CHAIN_ROOM, "QHC-%08" PRIx32 "-%s", site_number(site),
                   ends[chain]);
}

static unsigned count_chains(const struct site *site)
{
    return site->task->fault.kind == FAULT_FORGET ? 3 : 2;
}

/* The table "mangle" comes before the host's own filter, but it cannot reject packets. */
static const char *table_of(const struct site *site)
{
    return site->task->fault.kind == FAULT_DNS_FAIL ? "filter" : "mangle";
}

/* ---- queues ---- */

static uint16_t queue_number(const struct site *site, enum firewall_chain chain)
{
    return (uint16_t)(FIRST_QUEUE + site_number(site) % QUEUES + (unsigned)chain);
}

static QH_RESULT open_queue(struct site *site, enum firewall_chain chain, struct queue_line line,
                            struct queue **ret_queue)
{
    enum qh_err err = site_enter_network(site);

    if (err != QH_OK) {
        return err;
    }
    err = queue_new(queue_number(site, chain), line, ret_queue);
    return err == QH_OK ? QH_OK
                        : site_fail(site,
                                    "the kernel holds no packets for this process (%s): run this "
                                    "as root, and load the module nfnetlink_queue",
                                    err_message(err));
}

QH_RESULT firewall_check_queue(struct site *site)
{
    struct queue *queue = NULL;
    enum qh_err err = open_queue(site, FIREWALL_IN, (struct queue_line){0}, &queue);

    queue_free(queue);
    return err;
}

QH_RESULT firewall_start_queue(struct site *site, enum firewall_chain chain, struct queue_line line)
{
    struct process *helper = &site->helpers[chain];
    struct queue *queue = NULL;
    enum qh_err err = open_queue(site, chain, line, &queue);

    if (err != QH_OK) {
        return err;
    }
    err = process_fork(SIGKILL, helper);
    if (err == QH_OK && helper->pid == 0) {
        _exit(queue_run(queue, 0) == QH_OK ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    queue_free(queue);
    return err == QH_OK ? QH_OK : site_fail(site, "no process can be started to hold packets");
}

void firewall_write_queue(const struct site *site, enum firewall_chain chain, FILE *rules)
{
    (void)fprintf(rules, " -j NFQUEUE --queue-num %u --queue-bypass\n", queue_number(site, chain));
}

/* ---- rules ---- */

QH_RESULT firewall_check(struct site *site)
{
    const char *const arguments[] = {"iptables", "-w", "10", "-t", "mangle", "-S", "OUTPUT", NULL};
    enum qh_err err = site_enter_network(site);

    return err == QH_OK ? site_run(site, arguments, NULL) : err;
}

/* Write a line for each chain of the fault. */
static void write_chains(const struct site *site, const char *before, const char *after,
                         FILE *rules)
{
    char name[FIREWALL_CHAIN_ROOM];

    for (unsigned chain = 0; chain < count_chains(site); chain++) {
        firewall_name_chain(site, (enum firewall_chain)chain, name);
        (void)fprintf(rules, "%s%s%s\n", before, name, after);
    }
}

/* @command is 'I' or 'A' to add the jumps to the fault's chains, or 'D' to delete them. */
static void write_jumps(const struct site *site, char command, FILE *rules)
{
    char in[FIREWALL_CHAIN_ROOM], out[FIREWALL_CHAIN_ROOM];

    firewall_name_chain(site, FIREWALL_IN, in);
    firewall_name_chain(site, FIREWALL_OUT, out);
    (void)fprintf(rules, "-%c INPUT -j %s\n-%c OUTPUT -j %s\n", command, in, command, out);
}

/* Add the chains with the rules of @writer, or remove the chains if @writer is NULL. */
static QH_RESULT write_change(struct site *site, int family, firewall_writer writer, FILE *rules)
{
    enum qh_err err = QH_OK;

    (void)fprintf(rules, "*%s\n", table_of(site));
    if (writer != NULL) {
        write_chains(site, ":", " - [0:0]", rules); /* also empties a chain that exists */
        err = writer(site, family, rules);
        /* A packet that leaves a queue skips the rest of the table, so the queues come last. */
        if (!site->has_chains) {
            write_jumps(site, fault_holds_packets(site->task->fault.kind) ? 'A' : 'I', rules);
        }
    } else {
        write_jumps(site, 'D', rules);
        write_chains(site, "-F ", "", rules);
        write_chains(site, "-X ", "", rules);
    }
    (void)fputs("COMMIT\n", rules);
    return err;
}

/* A machine without IPv6 needs no IPv6 rules, and may have no table for them. */
static bool needs_rules(const struct family *family, const char *text)
{
    return family->family == AF_INET ||
           (strstr(text, "-A QHC-") != NULL && access("/proc/net/if_inet6", F_OK) == 0);
}

static QH_RESULT change_rules(struct site *site, const struct family *family,
                              firewall_writer writer)
{
    const char *const arguments[] = {family->restore, "--noflush", "-w", "10", NULL};
    MEMORY_SCOPED char *text = NULL;
    size_t size = 0;
    FILE *rules = open_memstream(&text, &size);
    enum qh_err err;

    if (rules == NULL) {
        return site_fail(site, "out of memory");
    }
    err = write_change(site, family->family, writer, rules);
    if (fclose(rules) != 0) {
        err = site_fail(site, "out of memory");
    }
    if (err == QH_OK && (writer == NULL || needs_rules(family, text))) {
        err = site_run(site, arguments, text);
    }
    return err;
}

static bool has_rules(const struct site *site, const struct family *family)
{
    char chain[FIREWALL_CHAIN_ROOM];
    RUN_SCOPED struct process_run run = {
        .arguments.list = {family->list, "-w", "10", "-t", table_of(site), "-S", chain}};
    enum qh_err err;

    firewall_name_chain(site, FIREWALL_OUT, chain);
    err = program_run(&run, 20000);
    if (err != QH_OK) {
        return err != QH_ENOTFOUND; /* change_rules() will report the error */
    }
    return run.status == 0 || run.status == STATUS_BUSY;
}

QH_RESULT firewall_add(struct site *site, firewall_writer writer)
{
    enum qh_err err = site_enter_network(site);

    for (unsigned i = 0; err == QH_OK && i < 2; i++) {
        err = change_rules(site, &families[i], writer);
    }
    site->has_chains = err == QH_OK;
    return err;
}

QH_RESULT firewall_remove(struct site *site)
{
    enum qh_err err = site_enter_network(site);

    for (unsigned i = 0; err == QH_OK && i < 2; i++) {
        if (has_rules(site, &families[i])) {
            err = change_rules(site, &families[i], NULL);
        }
    }
    /* The children end last, so that no new packet enters a queue that is about to be dropped. */
    process_kill(&site->helpers[FIREWALL_IN]);
    process_kill(&site->helpers[FIREWALL_OUT]);
    return err;
}
