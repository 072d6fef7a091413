/* The node's Unix socket. Thread: control. */
#ifndef QH_NODE_LIFE_SOCKET_H
#define QH_NODE_LIFE_SOCKET_H

#include "node/control/job.h"

/* If the disk of a member takes no new file, this succeeds, and the job opens the socket later.
 * Errors: QH_ESYSTEM, QH_EEXIST; logged. */
QH_RESULT control_socket_open(struct control *control);
extern const struct job_type control_socket_job;
void control_socket_close(struct control *control);

#endif
