/* Finds out that a command will fail before a person types something for it. The functions return
 * an exit status, and have reported the error unless it is EXIT_DONE. Thread: one. */
#ifndef QH_CLI_CORE_EARLY_H
#define QH_CLI_CORE_EARLY_H

#include "cli/core/cli.h"

/* Check that the open client may be security officer, if the password will be typed because neither
 * @option nor a variable names its file. */
int early_check_officer(struct cli *cli, const char *option);

/* Check the old @pin of @role, or of its @user unless that is NULL, if the new one will be typed
 * because @new_option was not given. Only a wrong or locked PIN is an error here. */
int early_check_pin(struct cli *cli, Quadhsm__Role role, const char *user, struct secret *pin,
                    const char *new_option);

#endif
