/* Keeps the certificates of this node and of the cluster's authority valid.
 *
 * A node with the cluster key also has the key of the authority, and issues its own certificate. A
 * witness asks the other nodes for a new one. The leader renews the authority's certificate. Every
 * node also writes to its records when its certificate expires, and which clients it has seen
 * (client_seen.h).
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_CERTIFICATES_H
#define QH_NODE_JOBS_CERTIFICATES_H

#include "node/control/job.h"

extern const struct job_type certificates_job;         /* on a node with the cluster key */
extern const struct job_type certificates_witness_job; /* on a witness */

#endif
