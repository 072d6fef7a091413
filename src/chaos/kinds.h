/* Checks, begins and ends each kind of fault on this machine, for the table in agent.c.
 * firewall_remove() ends the faults of the network and of DNS. Thread: one. */
#ifndef QH_CHAOS_KINDS_H
#define QH_CHAOS_KINDS_H

#include "chaos/site.h"

#define DISK_FILL_MAX 1099511627776u /* bytes; a larger free space is not filled */

/* For a full disk, a filler file takes all free space. */
QH_RESULT disk_check_fill(struct site *site);
QH_RESULT disk_fill(struct site *site);
QH_RESULT disk_empty(struct site *site);
/* Call this before disk_empty(). It fails if the node has ended by itself since disk_fill(). */
QH_RESULT disk_check_survival(struct site *site);
/* Tell the agent of a full disk, if there is one, that another fault may stop the node. */
void disk_excuse_node(const struct site *site);

/* For a slow disk, a control group limits the node's I/O operations per second. For a hung disk, it
 * limits the bytes that the node writes, so that the kernel accepts writes and finishes none. */
QH_RESULT disk_check_slow(struct site *site);
QH_RESULT disk_check_hung(struct site *site);
QH_RESULT disk_limit(struct site *site);
QH_RESULT disk_unlimit(struct site *site);

/* A check also finds the node's user, so it must come before dns_begin(). */
QH_RESULT dns_check(struct site *site);
QH_RESULT dns_begin(struct site *site);
/* Return the name of a daemon that resolves names for the programs that have @root as their root
 * directory, or NULL if these programs send their own queries. */
const char *dns_find_daemon(const char *root);

/* A check also resolves the task's peers, so it must come before network_begin(). */
QH_RESULT network_check(struct site *site);
QH_RESULT network_begin(struct site *site);
/* Rewrite the rules after site->second_phase has changed. */
QH_RESULT network_change_phase(struct site *site);

/* replace_end() restores the old data if no new node has joined. */
QH_RESULT replace_check(struct site *site);
QH_RESULT replace_begin(struct site *site);
QH_RESULT replace_end(struct site *site);
/* Begin the fault restore, which keeps its backup next to the data until replace_end(). */
QH_RESULT replace_back_up(struct site *site);
/* Start the new node, let it join with @token, and delete the old data. The faults recover and
 * restore make the node the only member instead (agent.h). Errors: QH_ESYSTEM. */
QH_RESULT replace_join(struct site *site, const char *token);

QH_RESULT wrongclock_check(struct site *site);
QH_RESULT wrongclock_begin(struct site *site);
QH_RESULT wrongclock_end(struct site *site);

#endif
