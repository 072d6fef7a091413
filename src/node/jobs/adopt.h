/* Writes the certificate of a lost renewal (request/successor.h) into its client's record, as that
 * renewal had done. A revoked client has no record, so it stays refused. */
#ifndef QH_NODE_JOBS_ADOPT_H
#define QH_NODE_JOBS_ADOPT_H

#include "node/control/job.h"

extern const struct job_type adopt_job;

#endif
