/* The part of `quadhsm deploy recover` that another command may need. Thread: one. */
#ifndef QH_CLI_DEPLOY_RECOVER_H
#define QH_CLI_DEPLOY_RECOVER_H

#include "cli/deploy/session.h"

#define DEPLOY_SHARE_OPTION \
    OPT_MANY("share", "FILE", "a share of the unlock secret (without it: typed)")

/* Make the best of the hosts @kept the only voter, and let no node join it. The operator has
 * confirmed that all other nodes are gone. Returns an exit status. */
int deploy_recover_alone(struct deploy *deploy, uint64_t kept);

#endif
