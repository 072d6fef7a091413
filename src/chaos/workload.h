/* Runs the recorded clients of a game day, and lets the checker judge their histories. Each client
 * is a `quadhsm-history run --attached` on this machine or over ssh, and ends when this process
 * dies. One folder gets NAME.jsonl of each client, faults.jsonl and report.html.
 *
 * All failures are explained on standard error. Thread: one. */
#ifndef QH_CHAOS_WORKLOAD_H
#define QH_CHAOS_WORKLOAD_H

#include <signal.h>
#include <stdbool.h>

#include "chaos/plan.h"

#define WORKLOAD_PROGRAM "quadhsm-history"

/* Everything that the pointers refer to must live as long as the workload. */
struct workload_options {
    const struct plan_workload *plan;
    const struct plan_ssh *ssh; /* may be NULL if all clients are on this machine */
    const char *program;        /* WORKLOAD_PROGRAM on this machine */
    const char *folder;         /* created if needed; must not hold the files of another run */
    unsigned seed;
    const volatile sig_atomic_t *stop; /* ends workload_wait(); may be NULL */
};

enum workload_verdict {
    WORKLOAD_UNCHECKED, /* the checker failed, or a history is incomplete */
    WORKLOAD_CORRECT,
    WORKLOAD_WRONG, /* or a limit of the plan was exceeded */
    WORKLOAD_UNDECIDED,
};

struct workload;

/* Start the clients, and wait until each has made a change. A failed start removes its files.
 * Errors: QH_ESYSTEM, QH_ENOMEM. Owns: workload_free(), which also stops the clients. */
QH_RESULT workload_start(const struct workload_options *options, struct workload **ret_workload);
void workload_free(struct workload *workload); /* NULL is allowed */

/* Return the path of the run's fault log, for fault_log(). */
const char *workload_faults(const struct workload *workload);

/* Do all clients still run? */
bool workload_runs(struct workload *workload);

/* Wait until the cluster has acknowledged @changes further changes to each client. Returns false if
 * a client ends, or makes no change for 90 seconds. */
bool workload_wait(struct workload *workload, unsigned changes);

/* End the clients, and wait for the rest of their histories. */
void workload_stop(struct workload *workload);

/* Stop the clients, write the report, and print the verdict and the report's path. */
enum workload_verdict workload_judge(struct workload *workload);

#endif
