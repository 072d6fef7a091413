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

struct undo_active {
    bool same_kind;  /* a fault excludes the task's fault; see fault_excludes() */
    bool takes_node; /* a fault keeps the cluster from using the node */
};

/* Look at the active faults of the node of @task. */
struct undo_active undo_find(const char *folder, const struct task *task);

#endif
