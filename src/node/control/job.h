/* Runs the periodic work of the control thread. A module describes its work in a struct job_type,
 * and the table in life/thread.c lists the types. The runner keeps each job's state and timer,
 * checks its conditions, proposes its changes and sends its requests.
 *
 *   idle --due--> run() or build() --+--> idle
 *                                    +--> busy with a change --> done() --> idle
 *                                    +--> busy with job_ask() --> answered() --> idle
 *
 * Jobs run from the node's init or join until it begins to stop. A busy job does not run. Nothing
 * is retried: the next run looks at the records again.
 *
 * Thread: control. */
#ifndef QH_NODE_CONTROL_JOB_H
#define QH_NODE_CONTROL_JOB_H

#include "node/control/change_list.h"
#include "node/control/control.h"

enum job_needs {
    /* The node has the master key, and is not joining. A job that is due meanwhile runs later. */
    JOB_UNLOCKED = 1 << 0,
    /* The node leads and has applied all committed changes. Other nodes skip the run. */
    JOB_LEADER = 1 << 1,
    /* Most voters share a time (shared_time.h), which the job gets as @unix_ms. Otherwise the run
     * is skipped. A job that destroys, expires or rotates anything reads no other wall clock. */
    JOB_TIME = 1 << 2,
    JOB_EMPTY = 1 << 3, /* The job runs only before the init or join. */
    /* The run is skipped during a freeze (freeze.h). Other jobs run, and the runner silently drops
     * the changes that the freeze forbids. */
    JOB_THAWED = 1 << 4
};

struct job {
    const struct job_type *type;
    struct control *control;
    struct node *node;
    void *state;      /* the module's; all zero at first */
    uint64_t now_ms;  /* clock_monotonic_ms() when the last run began */
    uint64_t unix_ms; /* with JOB_TIME: the shared time when the last run began */
    /* The job is due from then on. The runner sets this before each run, and the module may change
     * it at any time. */
    uint64_t next_ms;
    bool busy; /* its change or its request is in progress */
    struct job *next;
};

/* A type has either @run or @build. The other functions may be NULL. */
struct job_type {
    unsigned every_ms; /* from one run to the next, rounded up to ticks; 0: at each tick */
    unsigned needs;    /* enum job_needs */
    size_t state_size;

    /* Do work that changes no record. */
    void (*run)(struct job *job);
    /* Fill @list, and return QH_OK to have it proposed as one transaction. Return QH_ENOTFOUND if
     * there is nothing to do. Other errors also propose nothing. Inside view_enter(). */
    enum qh_err (*build)(struct job *job, struct change_list *list);
    /* The proposal has ended. If it was not @applied, it was refused or its outcome is unknown. */
    void (*done)(struct job *job, bool applied);
    /* The request of job_ask() has ended. */
    void (*answered)(struct job *job, enum qh_err err, const char *detail);
    /* The node begins to stop. Answer the requests that the job holds. */
    void (*stop)(struct job *job);
};

/* Add a job. Within a tick, jobs run in the order in which they were added. Errors: QH_ENOMEM. */
QH_RESULT job_add(struct control *control, const struct job_type *type);
/* Return the job of @type, which must have been added, or its state. */
struct job *job_find(const struct control *control, const struct job_type *type);
void *job_state(const struct control *control, const struct job_type *type);

/* Run the job now, even if it is not due. It does not run if it is busy or lacks what it needs. */
void job_run_now(struct job *job);

/* Send this node a request (own_request.h), whose handler can do slow work such as calling other
 * nodes. The job's type must have @answered. Without memory nothing is sent. */
void job_ask(struct job *job, const Quadhsm__Request *message);

/* Run the jobs that are due. */
void job_tick_all(struct control *control, uint64_t now_ms);
void job_stop_all(struct control *control);

#endif
