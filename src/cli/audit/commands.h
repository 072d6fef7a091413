/* The commands of `quadhsm audit` that read whole trails. Each returns an exit status.
 * Thread: one. */
#ifndef QH_CLI_AUDIT_COMMANDS_H
#define QH_CLI_AUDIT_COMMANDS_H

#include "cli/core/cli.h"
#include "crypto/audit/chain.h"

int audit_list_run(struct cli *cli);
int audit_export_run(struct cli *cli);
int audit_verify_run(struct cli *cli, const uint8_t public[AUDIT_PUBLIC_SIZE]);

#endif
