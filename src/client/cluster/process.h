/* The list of all handles of this process, and what fork() does to them.
 *
 * Order of locks: the lock of the list, those of the handles, those of channel.c and wakeup_pool.c,
 * that of the resolver. */
#ifndef QH_CLIENT_CLUSTER_PROCESS_H
#define QH_CLIENT_CLUSTER_PROCESS_H

#include "base/err.h"

struct quadhsm;

/* Prepare the process. Call this before using anything else of the library. Only the first call
 * does work.
 * Errors: those of secret_setup(), QH_ENOMEM. */
QH_RESULT process_setup(void);

/* Call this at the beginning of each call. After a fork, the child drops its parent's connections
 * here. */
void process_enter(void);

/* Add an open handle to the list. */
void process_add(struct quadhsm *handle);
void process_remove(struct quadhsm *handle);

/* Like probe_close() for a handle that stays in the list, whose thread exit() may be joining. */
void process_stop_thread(struct quadhsm *handle);

#endif
