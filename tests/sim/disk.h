/* Simulates a disk and the half of raft_io that writes to it.
 *
 * The disk behaves like raft_uv where it matters. Writes that queue behind a running write go to
 * the disk together. The log continues while a snapshot is written. A truncation and an installed
 * snapshot are barriers. The back-end has one slot for a barrier, so a barrier that arrives while
 * the slot is taken is lost. Acknowledged writes survive the death of
 * the process. Of the unacknowledged writes, a random prefix survives. */
#ifndef QH_SIM_DISK_H
#define QH_SIM_DISK_H

#include <raft.h>

#include "tests/sim/node_types.h"

/* Fill in the disk's functions of @node->process->io. */
void disk_attach(struct node *node);

/* Call this when the process has died. The disk keeps the writes that happened to reach it. */
void disk_crash(struct node *node);

void disk_configuration_from(const struct raft_configuration *configuration,
                             struct disk_configuration *ret_configuration);
/* The result is allocated in the memory of the running process. */
void disk_configuration_to(const struct disk_configuration *configuration,
                           struct raft_configuration *ret_configuration);

/* The extra time of a write that begins now, because the disk has stalled (stall.h). */
uint64_t disk_stall_ms(const struct node *node);

raft_index disk_last_index(const struct disk *disk);

#endif
