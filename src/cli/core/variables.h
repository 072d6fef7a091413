/* Reads the variables that stand in for options. Those of `quadhsm dev` count only for its own
 * cluster. Elsewhere its PIN and password would be wrong ones, and lock a role. A command ignores
 * them until one of the first two functions has found that it talks to that cluster. Thread: one.
 */
#ifndef QH_CLI_CORE_VARIABLES_H
#define QH_CLI_CORE_VARIABLES_H

#include "client/quadhsm.h"

#define CONFIG_VARIABLE "QUADHSM_CONFIG"
#define PIN_VARIABLE "QUADHSM_PIN_FILE"
#define PASSWORD_VARIABLE "QUADHSM_PASSWORD_FILE"
#define PARTITION_VARIABLE "QUADHSM_PARTITION"
#define DEV_PARTITION "dev" /* the partition of `quadhsm dev` */
#define DEV_HOME_VARIABLE "QUADHSM_DEV_HOME"
#define DEV_LOCK "quadhsm-dev.lock" /* marks that folder */
/* The nodes of `quadhsm dev` that have keys: X(name, region). */
#define DEV_QUAD(X) X("alpha", "east") X("beta", "east") X("gamma", "west") X("delta", "west")
/* The file with the token of `quadhsm dev --token-file`. Only that command's own steps get it. */
#define DEV_STEP_TOKEN_VARIABLE "QUADHSM_DEV_STEP_TOKEN"

/* The command has opened this client, or the control socket at @path. */
void variables_note_client(const struct quadhsm *handle);
void variables_note_socket(const char *path);

/* The file in the variable @name. NULL if @name is NULL, is not set or does not count. */
const char *variables_file(const char *name);
/* Is @file, which may be NULL, in the folder of `quadhsm dev`? */
bool variables_is_devs(const char *file);
/* The value of QUADHSM_PARTITION, or NULL if it is not set or does not count. */
const char *variables_partition(void);
/* The file in DEV_STEP_TOKEN_VARIABLE. NULL unless the open client is one of `quadhsm dev`. */
const char *variables_dev_token(void);
/* The folder of `quadhsm dev`, or NULL if this shell has none. */
const char *variables_dev_home(void);
/* The file with the PIN that `quadhsm dev` has given to @role, such as "po", in @partition. NULL
 * for any other cluster or partition. Owns: valid until the next call. */
const char *variables_dev_pin(const char *partition, const char *role);
/* The control socket of the first node of `quadhsm dev` that runs, or else of its first node. NULL
 * unless QUADHSM_CONFIG names a client in its folder. Owns: valid until the next call. */
const char *variables_dev_socket(void);

#endif
