/* Keeps the table of simulated servers, their roles and their regions. process.h starts and kills
 * their processes. */
#ifndef QH_SIM_NODE_H
#define QH_SIM_NODE_H

#include <raft.h>
#include <stdbool.h>

#include "tests/sim/node_types.h"

/* NULL if there is none. */
struct node *node_of_id(raft_id id);
/* The returned name has static storage. */
const char *node_name(raft_id id);

/* Make @node's process the running process. NULL means that no process runs. */
void node_enter(struct node *node);

/* Mark a point at which the running process may be killed at random. */
void node_maybe_die(struct node *node);

/* Return whether the process exists but is suspended. Its events and messages then wait. */
bool node_is_frozen(const struct node *node);

bool node_leads(const struct node *node);        /* according to raft_state() */
bool node_leader_ready(const struct node *node); /* leads and may serve */

void node_peer_up(struct node *node, raft_id peer);
void node_peer_gone(struct node *node, raft_id peer);

/* Let the driver of leadership take a step, and plan the next one if it is due before a tick. */
void node_step_lead(struct node *node);

/* From 0, which is the preferred one in scenarios that prefer one. */
unsigned node_region(raft_id id);

/* Returns true if the first configuration has @id as a standby. */
bool node_began_as_standby(raft_id id);

#endif
