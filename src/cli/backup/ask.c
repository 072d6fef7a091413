/* Asks the cluster on behalf of the commands for backups. */
#include "cli/backup/ask.h"

#include <string.h>

QH_RESULT backup_ask_newer(struct cli *cli, struct cli_request request,
                           Quadhsm__Response__ResultCase result, Quadhsm__Response **ret_answer)
{
    enum qh_err err = cli_try(cli, request, result, ret_answer);
    MEMORY_SCOPED struct quadhsm_endpoint *nodes = NULL;
    size_t count = 0;

    if (err != QH_EUNSUPPORTED || cli->at_socket ||
        quadhsm_endpoints(cli->handle, false, &nodes, &count) != 0) {
        return err;
    }
    for (size_t i = 0; i < count && err == QH_EUNSUPPORTED; i++) {
        enum qh_err other;

        request.node = nodes[i].node;
        other = cli_try(cli, request, result, ret_answer);
        err = other == QH_ECONN || other == QH_ETIMEOUT ? err : other;
    }
    return err;
}

QH_RESULT backup_ask_audit_key(struct cli *cli, uint8_t ret_key[AUDIT_PUBLIC_SIZE])
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__AuditRead read = {.after = UINT64_MAX};
    enum qh_err err = backup_ask_newer(cli, CLI_OP(audit_read, &read), CLI_RESULT(AUDIT), &answer);

    if (err != QH_OK) {
        return err;
    }
    if (answer->audit->public_key.len != AUDIT_PUBLIC_SIZE) {
        return QH_EMALFORMED;
    }
    memcpy(ret_key, answer->audit->public_key.data, AUDIT_PUBLIC_SIZE);
    return QH_OK;
}
