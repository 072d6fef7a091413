/* Plans a recovery: whether the majority is really lost, and which survivor becomes the cluster.
 * Pure. Thread: one. */
#ifndef QH_CLI_DEPLOY_SURVIVORS_H
#define QH_CLI_DEPLOY_SURVIVORS_H

#include "cli/deploy/plan.h"

struct deploy_survivors {
    const struct deploy_seen *seen;
    const json_t *status; /* of any node, also without a majority; may be NULL */
    uint64_t kept;        /* a set of hosts that were reached */
};

/* Add one of these to the empty @plan:
 *   - conflicts, if a recovery would be wrong or is not known to be safe;
 *   - only STEP_START_OLD or STEP_TAKE_BACK, for survivors whose logs are not known until they run;
 *   - the steps at the best survivor, and then those that the other survivors will need;
 *   - at most STEP_UNLOCK, if an earlier run has recovered the cluster.
 * Returns the best survivor's host, which counts only in the last two cases. */
unsigned deploy_survivors_plan(const struct deploy_survivors *survivors, struct deploy_plan *plan);

/* The names of the nodes that are not kept, in the file or in the cluster. Owns: json_decref(). */
json_t *deploy_survivors_others(const struct deploy_survivors *survivors,
                                const struct deploy_config *config);

/* Will the survivor be locked when @plan has restarted it? */
bool deploy_survivors_need_shares(const struct deploy_seen *best, const struct deploy_plan *plan);

#endif
