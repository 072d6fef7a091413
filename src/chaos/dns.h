/* Makes a node's DNS queries hang or fail. The rules match the packets that the node's user sends
 * to port 53, so the other programs of the host still resolve names. Thread: one. */
#ifndef QH_CHAOS_DNS_H
#define QH_CHAOS_DNS_H

#include "chaos/site.h"

/* These functions check and begin a fault as in act.h, and firewall_remove() ends it. A check also
 * finds the node's user, so it must come before dns_begin(). */
QH_RESULT dns_check(struct site *site);
QH_RESULT dns_begin(struct site *site);

/* Return the name of a daemon that resolves names for the programs that have @root as their root
 * directory, or NULL if these programs send their own queries. */
const char *dns_find_daemon(const char *root);

#endif
