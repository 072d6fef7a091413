/* Keeps the addresses of the host names that a node needs: those of the other nodes, and those on
 * which it listens. The job has them looked up regularly (base/resolver.h), writes the last good
 * addresses to the file "addresses" of the data directory, and reports names that do not resolve in
 * the log and in the node's condition.
 *
 * The file is only a cache. Older builds ignore it, and a node starts without it. */
#ifndef QH_NODE_JOBS_NAMES_H
#define QH_NODE_JOBS_NAMES_H

#include "config/node_config.h"
#include "node/control/job.h"

#define NAMES_FILE "addresses"
#define NAMES_REFRESH_MS 5000u /* between two lookups of a name that nothing else asks for */
/* How long names_await() waits for a name on which the node listens. */
#define NAMES_KNOWN_WAIT_MS 500u    /* if one of its known addresses will do */
#define NAMES_METRICS_WAIT_MS 6000u /* otherwise, for metrics; one name server may be dead */
#define NAMES_NEEDED_WAIT_MS 20000u /* otherwise, for peers and clients */

/* The error text for an init or a join after names_await() has returned false. */
#define NAMES_CANNOT_LISTEN                                                                       \
    "this node cannot listen on a host name of its configuration: see its log, correct the name " \
    "or its DNS record, and run the command again"

extern const struct job_type names_job;

/* Read the file. Call this before anything connects or listens. Thread: any. */
void names_load(const struct node_config *config);

/* Look up the names on which the node listens, so that resolver_local() has their addresses. It
 * logs what is wrong with a name, and returns false if peers or clients have no address.
 * Thread: a worker, or the main thread before its loop runs, because this waits. */
bool names_await(const struct node_config *config);

#endif
