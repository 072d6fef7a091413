/* Describes credentials and gateways in answers. Thread: any, inside view_enter(). */
#ifndef QH_NODE_CREDENTIAL_LIST_H
#define QH_NODE_CREDENTIAL_LIST_H

#include "hsm/directory_credential.h"
#include "node/request/request.h"

/* Answer with a list that has only this credential. Errors: QH_ENOMEM. */
QH_RESULT credential_list_answer(struct request *request, struct directory_credential_match match);

/* Fill a repeated field with the names of the user's gateways. Revoked gateways are left out.
 * Errors: QH_ENOMEM. Owns: the field's message, also after a failure. */
QH_RESULT credential_list_gateways(const struct directory *directory,
                                   const struct directory_user *user, char ***names, size_t *count);

#endif
