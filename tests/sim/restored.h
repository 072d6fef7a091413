/* Simulates machines that are restored from a backup, with their counters, and runs the guard's
 * rule for them (raft-glue/guard/doubt.h).
 *
 * Each peer first judges a new start by its real greeting. If that finds nothing, the simulator
 * stands in for the start count, so every restore is noticed. The checks of check.h must then hold
 * as without it. In all scenarios, no greeting may raise a suspicion without a restore. */
#ifndef QH_SIM_RESTORED_H
#define QH_SIM_RESTORED_H

#include <raft.h>
#include <stdbool.h>

#include "raft-glue/guard/doubt.h"

struct node;

/* Call this between guard_init() and raft_start(). */
void restored_attach(struct node *node);

/* Choose a machine to restore. Returns NULL if the others would be too few. Call restored_replace()
 * once its process is dead. */
struct node *restored_victim(void);
void restored_replace(struct node *node);

/* Call this before @to gets a message from the start @life of @from, which had @greeting when it
 * sent the message. Returns false if a later start has replaced that start's connection. */
bool restored_meet(struct node *to, raft_id from, unsigned life,
                   const struct doubt_frame *greeting);

/* Check after each event of @node that it does nothing that its doubt forbids. */
void restored_check_node(const struct node *node);
void restored_end(void);

#endif
