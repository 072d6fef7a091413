/* The commands for the RSA public keys that the partition officer trusts. Fixed keys leave only
 * under these. A crypto officer can change the label and the id of such a key, so the commands
 * recognize it by its numbers. Each function reports its error, and returns an exit status.
 * Thread: one. */
#ifndef QH_CLI_KEY_TRUST_H
#define QH_CLI_KEY_TRUST_H

#include "cli/core/cli.h"

int keytrust_run_trust(struct cli *cli);
int keytrust_run_list(struct cli *cli);
int keytrust_run_distrust(struct cli *cli);

/* Get an object that wraps with the public key in the file @path. It is the stored key that po
 * trusts, or without one a session object. Owns: quadhsm_object_free(). */
int keytrust_open_file(struct cli *cli, struct quadhsm_token *token, const char *path,
                       struct quadhsm_object **ret_wrapping);

#endif
