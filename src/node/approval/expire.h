/* Lets the leader remove expired approvals. Even before that, record.h no longer finds them. */
#ifndef QH_NODE_APPROVAL_EXPIRE_H
#define QH_NODE_APPROVAL_EXPIRE_H

#include "node/control/job.h"

extern const struct job_type approval_expire_job;

#endif
