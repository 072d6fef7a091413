/* Requests that the commands for backups share. They report nothing. Thread: one. */
#ifndef QH_CLI_BACKUP_ASK_H
#define QH_CLI_BACKUP_ASK_H

#include "cli/core/ask.h"
#include "crypto/audit/chain.h"

/* Get the cluster's public audit key, after cli_login_so(). Errors: those of cli_try(). */
QH_RESULT backup_ask_audit_key(struct cli *cli, uint8_t ret_key[AUDIT_PUBLIC_SIZE]);

#endif
