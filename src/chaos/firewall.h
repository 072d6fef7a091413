/* Adds the iptables rules of one fault in the node's network namespace, and removes them. The
 * callers decide which packets the rules match. Thread: one. */
#ifndef QH_CHAOS_FIREWALL_H
#define QH_CHAOS_FIREWALL_H

#include <stdio.h>

#include "chaos/queue.h"
#include "chaos/site.h"

#define FIREWALL_CHAIN_ROOM 24u

/* The chains of a fault. All packets of the host pass through the first two chains. */
enum firewall_chain {
    FIREWALL_IN,
    FIREWALL_OUT,
    FIREWALL_OLD, /* only for FAULT_FORGET: drops the packets of forgotten connections */
};

/* Write the lines "-A CHAIN ..." for @family, which is AF_INET or AF_INET6. */
typedef enum qh_err (*firewall_writer)(struct site *site, int family, FILE *rules);

void firewall_name_chain(const struct site *site, enum firewall_chain chain,
                         char ret_name[FIREWALL_CHAIN_ROOM]);

/* Each function that can fail enters the node's network namespace, and sets site->error when it
 * fails. Errors: QH_ESYSTEM. */

/* Check that this process can change rules. */
QH_RESULT firewall_check(struct site *site);
/* Check that the kernel can hold packets. */
QH_RESULT firewall_check_queue(struct site *site);

/* Start a child process that holds the packets of a queue as @line says. A fault has a queue for
 * FIREWALL_IN and another for FIREWALL_OUT. The child is killed when this process dies, and packets
 * then pass at once. */
QH_RESULT firewall_start_queue(struct site *site, enum firewall_chain chain,
                               struct queue_line line);
/* Finish a rule with the action that puts packets into the queue of @chain. */
void firewall_write_queue(const struct site *site, enum firewall_chain chain, FILE *rules);

/* The rules of a further call take the place of the fault's earlier ones. */
QH_RESULT firewall_add(struct site *site, firewall_writer writer);
/* Remove the fault's rules, if there are any, and end its child processes. */
QH_RESULT firewall_remove(struct site *site);

#endif
