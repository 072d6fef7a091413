/* The commands of `quadhsm key` that disable keys, and change their states and tags. Each returns
 * an exit status. Thread: one. */
#ifndef QH_CLI_KEY_STATE_H
#define QH_CLI_KEY_STATE_H

#include "cli/core/cli.h"

extern const struct option_spec keystate_tag_options[];

int keystate_run_disable(struct cli *cli);
int keystate_run_enable(struct cli *cli);
int keystate_run_state(struct cli *cli);
int keystate_run_tag(struct cli *cli);

#endif
