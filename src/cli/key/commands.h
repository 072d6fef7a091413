/* The commands of `quadhsm key` that destroy, export and import keys, disable or restrict them, and
 * change their states and tags. key.c has their rows. Each returns an exit status. Thread: one. */
#ifndef QH_CLI_KEY_COMMANDS_H
#define QH_CLI_KEY_COMMANDS_H

#include "cli/core/cli.h"

extern const struct option_spec keyexport_options[], keyimport_options[], keystate_tag_options[],
    keywrapped_options[];

int keydestroy_run(struct cli *cli);
int keyexport_run(struct cli *cli);
int keyfolder_run(struct cli *cli); /* `quadhsm key set --folder` */
int keyimport_run(struct cli *cli);
int keyrestrict_run(struct cli *cli);
int keystate_run_disable(struct cli *cli);
int keystate_run_enable(struct cli *cli);
int keystate_run_state(struct cli *cli);
int keystate_run_tag(struct cli *cli);
int keywrapped_run(struct cli *cli);    /* `quadhsm key wrapping-key` */
int keywrapped_import(struct cli *cli); /* `quadhsm key import --wrapped` */

#endif
