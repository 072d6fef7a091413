/* Ends the faults of a node on this machine. Running agents are asked to exit, and the faults of
 * dead agents are undone directly. Thread: one. */
#ifndef QH_CHAOS_UNDO_H
#define QH_CHAOS_UNDO_H

#include "chaos/task.h"

#define UNDO_ERROR_ROOM 800u

/* Run @task, which is a TASK_UNDO. If one fault cannot be undone, the other faults are still
 * undone. Errors: QH_ESYSTEM, and @ret_error says what failed. @ret_count is always set. */
QH_RESULT undo_run(const char *folder, const struct task *task, unsigned *ret_count,
                   char ret_error[UNDO_ERROR_ROOM]);

/* Does the node already have a fault of the same kind? Ending that fault would also end a second
 * fault of its kind. */
bool undo_is_needed(const char *folder, const struct task *task);

/* Does the node have an active fault that keeps the cluster from using it? */
bool undo_would_return(const char *folder, const struct task *task);

#endif
