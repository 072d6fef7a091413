/* `quadhsm key export --wrapped`: exports a key, wrapped by another one, if that is allowed. */
#ifndef QH_CLI_KEY_EXPORT_H
#define QH_CLI_KEY_EXPORT_H

#include "cli/core/cli.h"

extern const struct option_spec keyexport_options[];
int keyexport_run(struct cli *cli);

#endif
