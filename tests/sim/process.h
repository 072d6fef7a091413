/* Starts, wires and kills the processes of the simulated servers. A process runs the real libraft,
 * guard, FSM, propose and fail-over. */
#ifndef QH_SIM_PROCESS_H
#define QH_SIM_PROCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/node_types.h"

/* Plan the first start of every server. */
void process_setup(void);

/* Call this after each event of the running process. */
void process_settle(struct node *node);

/* Account for a process that has died, and schedule its restart. Do not call this from inside that
 * process. */
void process_bury(struct node *node, const char *why, bool fatal);
/* Kill the process from outside, between two events. It restarts after @down_ms. */
void process_crash(struct node *node, const char *why, uint64_t down_ms);
/* Kill the process permanently. */
void process_kill(struct node *node);
void process_restart_now(struct node *node);

#endif
