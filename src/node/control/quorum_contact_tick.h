/* Keeps node->quorum_contact_ms up to date. It asks the replica whether there is a leader, and uses
 * a barrier to confirm that this node has all committed changes (quorum_contact.h). Thread:
 * control. */
#ifndef QH_NODE_CONTROL_QUORUM_CONTACT_TICK_H
#define QH_NODE_CONTROL_QUORUM_CONTACT_TICK_H

#include "node/control/job.h"

extern const struct job_type quorum_contact_job;

/* Call this when the replica has just started. */
void quorum_contact_started(struct control *control);

#endif
