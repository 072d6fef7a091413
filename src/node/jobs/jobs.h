/* The jobs that have no other interface. The file of each one describes it. Thread: control. */
#ifndef QH_NODE_JOBS_JOBS_H
#define QH_NODE_JOBS_JOBS_H

#include "node/control/job.h"

extern const struct job_type adopt_job;
extern const struct job_type certificates_job;         /* on a node with the cluster key */
extern const struct job_type certificates_witness_job; /* on a witness */
extern const struct job_type clocks_job;
extern const struct job_type credentials_job;
extern const struct job_type events_job;
extern const struct job_type former_keys_job;
extern const struct job_type overload_job;
extern const struct job_type repair_job;
extern const struct job_type returns_job;
extern const struct job_type rotation_job;
extern const struct job_type successors_job;

#endif
