/* `quadhsm key import`: imports a key from a file on this machine. */
#ifndef QH_CLI_KEY_IMPORT_H
#define QH_CLI_KEY_IMPORT_H

#include "cli/core/cli.h"

extern const struct option_spec keyimport_options[];
int keyimport_run(struct cli *cli);

#endif
