/* Brings hosts and cluster to the goal of a command.
 *
 *   survey -> show the plan, and ask -> run the steps -> wait until the cluster is well
 *     ^                                      |
 *     +--------------------------------------+ after approvals, after old data was set aside,
 *                                              or when the cluster has begun to answer
 *
 * Nothing records which steps are done. Each survey finds that out, so a command that was killed
 * goes on when it is run again. Functions return an exit status. If it is not EXIT_DONE, they have
 * reported what is wrong. Thread: one. */
#ifndef QH_CLI_DEPLOY_RUNNER_H
#define QH_CLI_DEPLOY_RUNNER_H

#include "cli/deploy/survey.h"

struct deploy_runner {
    struct deploy *deploy;
    struct deploy_goal goal;
    /* Gets the first plan after it was shown, and may refuse it. May be NULL. */
    int (*confirm)(struct deploy *deploy, const struct deploy_plan *plan);
    bool shown;       /* The operator has seen a plan, so later plans show only their new notes. */
    uint32_t wait_s;  /* for approvals */
    unsigned changed; /* the number of steps that are done */
};

/* Read the options that all commands with steps have, and open the packages. */
int deploy_runner_init(struct deploy_runner *runner);
/* Run the first @count steps of a plan that the caller has made and shown. */
int deploy_runner_steps(struct deploy_runner *runner, const struct deploy_plan *plan,
                        unsigned count);
/* The same for all its steps, which may need approvals. Returns DEPLOY_WAITS when the officers have
 * signed. The caller must then plan again. */
int deploy_runner_approved(struct deploy_runner *runner, const struct deploy_plan *plan);
/* Do all that the goal still needs, and print the result. Returns EXIT_UNREACHABLE if one of the
 * goal's hosts was passed over. */
int deploy_runner_finish(struct deploy_runner *runner);

#endif
