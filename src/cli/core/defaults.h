/* The variables that `quadhsm dev` sets count only for its own cluster. Elsewhere its PIN and
 * password would be wrong ones, and lock a role. A command ignores them until one of the first two
 * functions has found that it talks to that cluster. cli.h has the other defaults. Thread: one. */
#ifndef QH_CLI_CORE_DEFAULTS_H
#define QH_CLI_CORE_DEFAULTS_H

#include "client/quadhsm.h"

#define DEV_PARTITION "dev" /* the partition of `quadhsm dev` */

/* The command has opened this client, or the control socket at @path. */
void defaults_note_client(const struct quadhsm *handle);
void defaults_note_socket(const char *path);

/* The value of QUADHSM_PARTITION, or NULL if it is not set or does not count. */
const char *defaults_partition(void);

#endif
