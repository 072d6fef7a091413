/* Logs events of the membership, each once: a member is lost or reachable again, its disk stalls or
 * recovers, and a node has joined, was removed or has replaced another one. Every node with a vote
 * does this for itself. */
#ifndef QH_NODE_JOBS_EVENTS_H
#define QH_NODE_JOBS_EVENTS_H

#include "node/control/job.h"

extern const struct job_type events_job;

#endif
