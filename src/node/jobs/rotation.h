/* Rotates the names that have a schedule (hsm/named.h), early if a key is worn (control/wear.h).
 *
 * The leader walks through the name objects of all partitions, and sends itself the operation
 * key_rotate_due for each that is due. The request names the object's revision, so a new leader
 * does not rotate the key again. A cluster that was off makes one version, however many periods it
 * has missed. */
#ifndef QH_NODE_JOBS_ROTATION_H
#define QH_NODE_JOBS_ROTATION_H

#include "node/control/job.h"

extern const struct job_type rotation_job;

#endif
