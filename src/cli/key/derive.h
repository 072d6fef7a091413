/* The option --derive, which lets a private key agree on keys with ECDH. Functions that return an
 * int have reported their error, and return an exit status. Thread: one. */
#ifndef QH_CLI_KEY_DERIVE_H
#define QH_CLI_KEY_DERIVE_H

#include "cli/core/cli.h"
#include "cli/object/attrlist.h"

#define KEYDERIVE_OPT OPT_FLAG("derive", "allow key agreement (ECDH) with an EC key")

/* Fail if the option is given for a new key of the CKK_* @key_type that cannot have this use. */
int keyderive_check(struct cli *cli, uint64_t key_type);
/* Add the option to the template of a new object. */
void keyderive_add(const struct cli *cli, uint64_t object_class, uint64_t key_type,
                   struct attrlist *template);
/* Warn if an imported @object lacks the use, because it has existed before. */
void keyderive_warn(const struct cli *cli, const struct quadhsm_object *object);
/* `quadhsm key set --derive` and `--no-derive` */
int keyderive_run(struct cli *cli);

#endif
