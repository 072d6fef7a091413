/* Tells the cluster that its new secrets are handed out (hsm/reseal/custody.h). Thread: one. */
#ifndef QH_CLI_BACKUP_CUSTODY_H
#define QH_CLI_BACKUP_CUSTODY_H

#include "cli/core/cli.h"

/* Confirm both secrets after cli_login_so(), and report nothing. Either may be NULL.
 * Errors: QH_ECONFLICT (the cluster has another secret by now), those of cli_try(). */
QH_RESULT custody_hand_out(struct cli *cli, const struct secret *recovery,
                           const struct secret *unlock);

/* `quadhsm backup handed-out`. Returns an exit status. */
int custody_run_handed_out(struct cli *cli);

#endif
