/* Adds named users, for the handlers of people and of programs. Thread: control, inside
 * view_enter(). */
#ifndef QH_NODE_HANDLE_USER_H
#define QH_NODE_HANDLE_USER_H

#include "node/change/change.h"

/* Find the user of @role in the partition of the request. The user must exist if @exists is true,
 * and otherwise the name must be valid and free; *ret_user is then NULL.
 * Errors (with a detail): QH_ENOTFOUND, QH_EEXIST, QH_EINVAL. */
QH_RESULT handle_user_find(const struct request *request, enum hsm_role role, const char *name,
                           bool exists, const struct directory_user **ret_user,
                           const char **ret_detail);

/* Put a new user of @role. @fields has the name, and may have a public key, gateways and rights.
 * @verifier is "" for a user without a password. Errors: QH_ELIMIT, QH_EREFUSED (the partition is
 * being initialized), those of loading and sealing. */
QH_RESULT handle_user_put_new(const struct request *request, const struct store *store,
                              enum hsm_role role, const Qhrec__User *fields, const char *verifier,
                              struct change_list *list, const char **ret_detail);

#endif
