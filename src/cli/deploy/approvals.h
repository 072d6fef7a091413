/* Calls the officers once for all approvals that the steps of a plan need. A step that is refused
 * for want of an approval has opened one, and ends with DEPLOY_WAITS (session.h). Thread: one. */
#ifndef QH_CLI_DEPLOY_APPROVALS_H
#define QH_CLI_DEPLOY_APPROVALS_H

#include "cli/deploy/session.h"

#define DEPLOY_WAIT_OPTION(otherwise) \
    OPT_TEXT("wait", "TIME", "how long to wait for approvals, such as 30m (default: " otherwise ")")

/* Read --wait. Without it, a command waits only if it is @patient and runs on a terminal. Returns
 * an exit status. */
int deploy_approvals_time(const struct deploy *deploy, bool patient, uint32_t *ret_wait_s);
/* Show the approvals that the errors @refusals name. */
void deploy_approvals_show(const struct deploy *deploy, const json_t *refusals);
/* Wait until officers have signed them. Fails with their list after @wait_s. Returns an exit
 * status. */
int deploy_approvals_await(const struct deploy *deploy, const json_t *refusals, uint32_t wait_s);

#endif
