/* Asks the cluster on behalf of the commands for backups. */
#include "cli/backup/ask.h"

#include <string.h>

QH_RESULT backup_ask_audit_key(struct cli *cli, uint8_t ret_key[AUDIT_PUBLIC_SIZE])
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__AuditRead read = {.after = UINT64_MAX};
    enum qh_err err = cli_try_newer(cli, CLI_OP(audit_read, &read), CLI_RESULT(AUDIT), &answer);

    if (err != QH_OK) {
        return err;
    }
    if (answer->audit->public_key.len != AUDIT_PUBLIC_SIZE) {
        return QH_EMALFORMED;
    }
    memcpy(ret_key, answer->audit->public_key.data, AUDIT_PUBLIC_SIZE);
    return QH_OK;
}
