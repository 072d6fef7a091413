/* Compares the nodes' clocks. The lifetimes of logins and tokens are judged by the time that most
 * nodes agree on, so that a single wrong clock ends nothing too early or too late. With only two
 * clocks there is no way to tell which one is right, so each node uses its own, and the difference
 * is reported.
 *
 * Thread: control, except node_unix_ms(). */
#ifndef QH_NODE_JOBS_CLOCKS_H
#define QH_NODE_JOBS_CLOCKS_H

#include "node/control/job.h"

extern const struct job_type clocks_job;

#endif
