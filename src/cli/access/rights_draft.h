/* Edits the rights that a command is going to send, and converts them from and to JSON. A draft is
 * a struct key_rights with room for KEY_RIGHTS_MAX rights. Pure. Thread: any. */
#ifndef QH_CLI_ACCESS_RIGHTS_DRAFT_H
#define QH_CLI_ACCESS_RIGHTS_DRAFT_H

#include <jansson.h>

#include "wire/key_rights.h"

/* Copy @rights, or begin with none if that is NULL. Returns NULL without memory. Owns: free(). */
struct key_rights *rights_draft_new(const struct key_rights *rights);

/* The errors of these functions are QH_EINVAL and QH_ELIMIT, with *ret_why. */

QH_RESULT rights_draft_read_right(const char *uses, const char *pattern,
                                  struct key_right *ret_right, const char **ret_why);
/* A right with the same pattern gains the uses. */
QH_RESULT rights_draft_grant(struct key_rights *draft, const struct key_right *right,
                             const char **ret_why);
/* Grant USES:PATTERN. If @usual is not NULL, a pattern without a colon gets these uses. */
QH_RESULT rights_draft_allow(struct key_rights *draft, const char *text, const char *usual,
                             const char **ret_why);
/* Set the folder, and grant all uses in it unless a right names it already. */
QH_RESULT rights_draft_settle_in(struct key_rights *draft, const char *folder,
                                 const char **ret_why);
/* Fill an empty draft from an object of `quadhsm rights list USER --json`. */
QH_RESULT rights_draft_read_json(struct key_rights *draft, json_t *json, const char **ret_why);

/* Take the uses from each right that the pattern covers. Returns the uses that any right has lost.
 * PURPOSE_GROUP_OTHER goes with each part of KEY_RIGHT_USE, because it can do that part's work. */
unsigned rights_draft_revoke(struct key_rights *draft, const struct key_right *revoked);

/* Do both allow the same? Either may be NULL. */
bool rights_draft_same(const struct key_rights *one, const struct key_rights *other);
json_t *rights_draft_right_json(const struct key_right *right);

#endif
