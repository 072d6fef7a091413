/* Imports wrapped keys: makes a wrapping key in the partition, whose public half others use to wrap
 * a key, and imports the result. */
#ifndef QH_CLI_KEY_WRAPPED_H
#define QH_CLI_KEY_WRAPPED_H

#include "cli/core/cli.h"

/* `quadhsm key wrapping-key`. */
extern const struct option_spec keywrapped_options[];
int keywrapped_run(struct cli *cli);
/* `quadhsm key import --wrapped`. */
int keywrapped_import(struct cli *cli);

/* Read --oaep-hash. Returns an exit status. */
int keywrapped_hash(struct cli *cli, uint64_t *ret_hash);

#endif
