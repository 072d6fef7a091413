/* Acts as the officer who manages a role's PINs and users: po for co and cu, and the security
 * officer for all others. Both functions return an exit status. Thread: one. */
#ifndef QH_CLI_LOGIN_MANAGER_H
#define QH_CLI_LOGIN_MANAGER_H

#include "cli/core/ask.h"

/* Log in. For a role of a partition, also open the partition of --partition.
 * Owns: quadhsm_token_close(). */
int manager_login(struct cli *cli, Quadhsm__Role role, struct quadhsm_token **ret_token);
/* Log in, send @request, and drop the answer. With the role so, this serves any change of the
 * cluster. */
int manager_ask(struct cli *cli, Quadhsm__Role role, struct cli_request request, const char *doing);

#endif
