/* `quadhsm deploy plan` and `quadhsm deploy apply`. Thread: one. */
#ifndef QH_CLI_DEPLOY_APPLY_H
#define QH_CLI_DEPLOY_APPLY_H

#include "cli/deploy/host.h"

/* All return an exit status, and have said what is wrong if it is not EXIT_DONE. */

int deploy_run_plan(struct cli *cli);
int deploy_run_apply(struct cli *cli);

/* @folder may be NULL, if there are no packages. Owns: deploy_packages_close(). */
int deploy_open_packages(const struct deploy *deploy, const char *folder, bool back,
                         struct deploy_packages *ret_packages);

#endif
