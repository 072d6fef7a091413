/* Tells the node what the disks of the voters allow, and guards the space that is left for the way
 * out (raft-glue/disk/space.h). change/room.h decides which changes may write.
 *
 * At the reserve, some writes are still worth their bytes although they remove nothing: a barrier
 * that confirms a "no", the count of a wrong PIN, a renewed certificate. Programs can cause any
 * number of them, so each node pays for them from small accounts:
 *
 *   account    pays for                                             is refilled
 *   OFFICERS   barriers of administrators and the control socket    by removals, and slowly by time
 *   PROGRAMS   barriers of all other clients                        by removals
 *   UPKEEP     small changes                                        never
 *   TRASH      copies for the trash, once the log's part is in use  never
 *
 * One connection gets only a few barriers, so that a busy program leaves some for the owner's
 * commands. All accounts are full again when the cluster leaves the reserve. Without its barrier, a
 * request is answered as at a node without a majority.
 *
 * Thread: control, unless a function names another. */
#ifndef QH_NODE_CONTROL_RESERVE_H
#define QH_NODE_CONTROL_RESERVE_H

#include "base/disk_state.h"
#include "node/control/job.h"
#include "node/control/reserve_types.h"

#define RESERVE_ACCOUNT_SIZE (512u << 10) /* bytes of log */
#define RESERVE_TRASH_SIZE (2u << 20)     /* the same for RESERVE_TRASH */
#define RESERVE_BARRIER_SIZE 256u
#define RESERVE_CONNECTION_BARRIERS 32u

extern const struct job_type reserve_job;         /* keeps struct reserve up to date */
extern const struct job_type reserve_refill_job;  /* refills RESERVE_OFFICERS */
extern const struct job_type reserve_compact_job; /* frees the space of a store that has shrunk */

/* The level of space that a majority of the voters has. Thread: any. */
enum disk_space reserve_level(const struct node *node);
/* Returns true if a job must keep its counts and notes in memory for now, because there is no
 * majority or only the reserve is left. Thread: any. */
bool reserve_defers_notes(const struct node *node);

/* Returns true if this node cannot write, or too many other voters cannot. Thread: any. */
bool reserve_has_fault(const struct node *node);
/* The detail of a refusal while reserve_has_fault() or node_is_stalled(). For a fault it names a
 * node, the fault and the remedy. Owns: as explain_text(). */
const char *reserve_explain(const struct node *node);
/* The same two for the disk of this node only. Thread: any. */
bool reserve_has_own_fault(const struct node *node);
const char *reserve_explain_own(const struct node *node);

/* Refuse @what for lack of space, and name the @remedy that needs no larger disk.
 * Errors: always QH_ELIMIT, with the nodes and their figures. */
QH_RESULT reserve_refuse(const struct node *node, const char *what, const char *remedy,
                         const char **ret_detail);

/* Pay for a barrier that @request wants, or for a small change whose records have @size bytes. Both
 * return false if the account is empty, and always true above the reserve. */
bool reserve_take_barrier(const struct request *request);
bool reserve_take_upkeep(const struct node *node, size_t size);
/* The same for copies of @size bytes in the trash. They are free while a majority has
 * SPACE_LOG_RESERVE_SIZE, which is enough for the purge. */
bool reserve_take_trash(const struct node *node, size_t size);
#define RESERVE_NO_BARRIER                                                                    \
    "the disks of the voters are full, and a majority confirms only through them: free some " \
    "space; `quadhsm cluster status` has the figures"
/* @request restricts or removes something, so its client gets barriers for the next such change. */
void reserve_refund(const struct request *request);

#endif
