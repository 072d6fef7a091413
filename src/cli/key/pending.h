/* The two steps of `quadhsm key rotate --prepare` and `--promote` (doc/guides/rotation.md). Unless
 * stated, the functions have reported their error, and return an exit status. Thread: one. */
#ifndef QH_CLI_KEY_PENDING_H
#define QH_CLI_KEY_PENDING_H

#include "cli/use/usekey.h"

/* Makes the result for --json from a name object. */
typedef json_t *(*keypending_describe)(const struct quadhsm_object *head);

/* Check that the options fit together. This needs no cluster. */
int keypending_check(struct cli *cli);
/* Make a pending version of the name whose name object is @before. */
int keypending_prepare(struct cli *cli, struct quadhsm_token *token,
                       const struct quadhsm_object *before, keypending_describe describe);
/* Promote the version that @key means, or else the highest pending one of its name. */
int keypending_promote(const struct usekey *key, keypending_describe describe);

#endif
