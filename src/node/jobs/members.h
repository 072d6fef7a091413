/* Keeps the addresses of the other nodes in the replica and on disk up to date, and makes new nodes
 * voters. Thread: control. */
#ifndef QH_NODE_JOBS_MEMBERS_H
#define QH_NODE_JOBS_MEMBERS_H

#include "hsm/directory.h"
#include "node/control/job.h"

extern const struct job_type members_job;

/* Call this when the records of nodes may have changed. */
void control_members_changed(struct control *control);
/* Has this node begun a change of the membership or of the leader that is still in progress? */
bool members_are_changing(const struct control *control);
/* Returns NULL if the server @id is not in the membership. */
const struct replica_peer_status *members_find_peer(const struct replica_status *status,
                                                    uint64_t id);

/* Save the nodes' addresses to disk, because they are needed before the log can be read. */
QH_RESULT control_members_save(const char *dir, const struct directory_node *nodes, unsigned count);
/* The node that should lead instead of this one. It is not a witness, answers, has the whole log
 * and is not drained. 0: none. Inside view_enter(). */
uint64_t control_members_heir(const struct control *control, const struct directory *directory,
                              const struct replica_status *status);
/* The nodes as they were saved last: their ids, names, roles and client addresses.
 * Errors: those of folder_read(), QH_EMALFORMED. */
QH_RESULT control_members_read(const char *dir, struct directory_node ret_nodes[NODES_MAX],
                               unsigned *ret_count);
/* Fill in the nodes of @config from its directory. Errors: those of control_members_read(); logged.
 */
QH_RESULT control_members_load(struct replica_config *config);

#endif
