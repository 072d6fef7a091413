/* The tables of `quadhsm login` and `quadhsm logout`. */
#ifndef QH_CLI_LOGIN_COMMANDS_H
#define QH_CLI_LOGIN_COMMANDS_H

#include "cli/term/options.h"

extern const struct command login_commands[];
extern const struct command logout_commands[];

#endif
