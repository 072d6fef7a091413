/* Finds out whether a partition already has a key that is about to be imported. Thread: one. */
#ifndef QH_CLI_KEY_PRESENT_H
#define QH_CLI_KEY_PRESENT_H

#include "cli/core/cli.h"
#include "cli/object/attrlist.h"

/* Call this first, because a node that is behind may lack the keys of the previous command. Returns
 * an exit status. */
int keypresent_catch_up(struct cli *cli, struct quadhsm_token *token);

/* In the next two functions @template is the one that would make the key, and @identity has the
 * attributes that distinguish it from other keys. They return an exit status. *ret_object is the
 * key, or NULL. Owns: quadhsm_object_free(*ret_object). */

/* Look under the key's CKA_ID. Fails if a different key has this id. */
int keypresent_by_id(struct cli *cli, struct quadhsm_token *token, const struct attrlist *template,
                     const struct attrlist *identity, struct quadhsm_object **ret_object);
/* Look under the key's label. CKA_EXTRACTABLE must also agree, because it cannot be set later. */
int keypresent_by_label(struct cli *cli, struct quadhsm_token *token,
                        const struct attrlist *template, const struct attrlist *identity,
                        struct quadhsm_object **ret_object);
/* Look under the key's name and version. The node refuses the import if that is another key. */
int keypresent_by_version(struct cli *cli, struct quadhsm_token *token,
                          const struct attrlist *template, const struct attrlist *identity,
                          struct quadhsm_object **ret_object);

/* Warn if a key of the class of @template has its label. That is no error, because applications
 * that rotate keys give one label to several keys. Returns an exit status. */
int keypresent_warn_label(struct cli *cli, struct quadhsm_token *token,
                          const struct attrlist *template);

#endif
