/* Adds a credential for another command. Thread: one. */
#ifndef QH_CLI_ACCESS_CREDENTIAL_H
#define QH_CLI_ACCESS_CREDENTIAL_H

#include "cli/core/cli.h"

/* Do what `quadhsm credential add` does, and return its JSON in place of printing it. @prepare may
 * be NULL. It runs after the login of the partition's officer. Both return an exit status.
 * Owns: json_decref(). */
int credential_add(struct cli *cli, int (*prepare)(struct cli *cli, struct quadhsm_token *token),
                   json_t **ret_json);

#endif
