/* Keeps a stalled disk from holding up clients. The replica watches its own writes
 * (raft-glue/lead/disk_watch.h). The watchdog is a thread that never touches the disk, and watches
 * the two threads that make blocking system calls: the control thread and the writer of the usage
 * log. It
 *
 *  - logs the beginning and the end of each stall, and tells the replica of those that it found,
 *  - answers the requests of clients that wait for one of these threads, so that they ask another
 *    node,
 *  - ends the process if it has not stopped WATCHDOG_STOP_MS after SIGTERM or SIGINT. */
#ifndef QH_NODE_LIFE_WATCHDOG_H
#define QH_NODE_LIFE_WATCHDOG_H

#include "node/control/job.h"

#define WATCHDOG_LOOK_MS 100u
#define WATCHDOG_STOP_MS 10000u /* less than TimeoutStopSec of the systemd unit */

/* The control thread's side: it beats, and exchanges findings with the replica. */
extern const struct job_type watchdog_job;

/* Start the thread, which runs until the process ends. Call this after control_thread_start().
 * Errors: QH_ESYSTEM. Thread: control. */
QH_RESULT watchdog_start(struct node *node);

/* If the control thread is blocked and @request is a client's, answer it and return true.
 * Thread: any. */
bool watchdog_refuses(struct request *request);

#endif
