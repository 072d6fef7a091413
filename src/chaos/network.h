/* Drops, delays or limits a node's packets. The rules match only the cluster's ports, so ssh and
 * other traffic on the host are not affected. Thread: one. */
#ifndef QH_CHAOS_NETWORK_H
#define QH_CHAOS_NETWORK_H

#include "chaos/site.h"

/* These functions check and begin a fault as in act.h, and firewall_remove() ends it. A check also
 * resolves the task's peers, so it must come before network_begin(). */
QH_RESULT network_check(struct site *site);
QH_RESULT network_begin(struct site *site);
/* Let the line of FAULT_FADE fail, which has only lost packets so far. */
QH_RESULT network_fade(struct site *site);

#endif
