/* Asks for and extends the cluster's list of removals (hsm/reseal/removals.h). The functions report
 * nothing, and have the errors of cli_try(). Thread: one. */
#ifndef QH_CLI_CLUSTER_REMOVALS_H
#define QH_CLI_CLUSTER_REMOVALS_H

#include "cli/core/ask.h"
#include "hsm/reseal/removals.h"

/* The list is in (*ret_answer)->removals. Owns: wire_message_free(). */
QH_RESULT removals_ask(struct cli *cli, Quadhsm__Response **ret_answer);
/* Add a removal from before the cluster had the list, after cli_login_so(). */
QH_RESULT removals_send(struct cli *cli, Quadhsm__RemovalKind kind, const char *name,
                        const char *partition);

#endif
