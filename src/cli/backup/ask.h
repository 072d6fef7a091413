/* Requests that the commands for backups share. They report nothing. Thread: one. */
#ifndef QH_CLI_BACKUP_ASK_H
#define QH_CLI_BACKUP_ASK_H

#include "cli/core/ask.h"
#include "crypto/audit/chain.h"

/* Like cli_try(). During an upgrade the nearest node may be of an older version, which does not
 * know the request. Then the others are asked. */
QH_RESULT backup_ask_newer(struct cli *cli, struct cli_request request,
                           Quadhsm__Response__ResultCase result, Quadhsm__Response **ret_answer);

/* Get the cluster's public audit key, after cli_login_so(). Errors: those of cli_try(). */
QH_RESULT backup_ask_audit_key(struct cli *cli, uint8_t ret_key[AUDIT_PUBLIC_SIZE]);

#endif
