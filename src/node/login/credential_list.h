/* Describes credentials and gateways in answers. Thread: any, inside view_enter(). */
#ifndef QH_NODE_CREDENTIAL_LIST_H
#define QH_NODE_CREDENTIAL_LIST_H

#include "hsm/directory_credential.h"
#include "node/request/request.h"

/* Answer with a list that has only this credential. Errors: QH_ENOMEM. */
QH_RESULT credential_list_answer(struct request *request, struct directory_credential_match match);

/* A page of a list of users or credentials has these indexes of directory.users. */
struct user_range {
    unsigned first, end;
    bool is_first_page;
};
#define LIMIT_USER_FROM EMPTY_OR(USER_ID_SIZE, "the start of a page has %u bytes")

/* Choose the page that begins at the id @from, or all users if that is empty. Set *@next, a field
 * of the answer, if more pages follow. Errors: QH_ENOMEM. */
QH_RESULT credential_list_page(const struct directory *directory, ProtobufCBinaryData from,
                               ProtobufCBinaryData *next, struct user_range *range);

/* Fill a repeated field with the names of the user's gateways. Revoked gateways are left out.
 * Errors: QH_ENOMEM. Owns: the field's message, also after a failure. */
QH_RESULT credential_list_gateways(const struct directory *directory,
                                   const struct directory_user *user, char ***names, size_t *count);

#endif
