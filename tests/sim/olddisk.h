/* Simulates disk rollbacks: a server dies, and an older copy replaces its data directory. The
 * second copy of its counters (raft-glue/disk/counters.h) is stored elsewhere and survives. */
#ifndef QH_SIM_OLDDISK_H
#define QH_SIM_OLDDISK_H

#include <raft.h>
#include <stdbool.h>

struct node;

void olddisk_setup(void);

/* Return a server whose disk can be rolled back now, or NULL. A run has at most one victim, because
 * the victim must not start again and the others need a majority. Call olddisk_replace() once its
 * process is dead. */
struct node *olddisk_victim(void);
bool olddisk_has_copy(const struct node *node);
void olddisk_replace(struct node *node);

/* This is a callback of struct guard_callbacks. */
void olddisk_voted(void *data, raft_term term, raft_id vote);

/* Check before a start whether the directory lacks state that the server once had. */
bool olddisk_is_old(struct node *node);

#endif
