/* Describes the rights of users in answers. Thread: any, inside view_enter(). */
#ifndef QH_NODE_LOGIN_RIGHTS_LIST_H
#define QH_NODE_LOGIN_RIGHTS_LIST_H

#include "hsm/directory.h"
#include "node/request/request.h"
#include "wire/key_rights.h"

#define RIGHTS_LIST_REVISION_ROOM 17u
#define LIMIT_RIGHTS_ROLE                                              \
    BETWEEN(QUADHSM__ROLE__ROLE_CO, QUADHSM__ROLE__ROLE_CU, QH_EINVAL, \
            "only crypto officers and crypto users have rights on keys")

/* Find a user of the request's partition. Errors: QH_ENOTFOUND, with a detail. */
QH_RESULT rights_list_find(const struct request *request, Quadhsm__Role role, const char *name,
                           const struct directory_user **ret_user, const char **ret_detail);

/* The RightsInfo.revision that @user has with @rights. Returns @ret_text. */
const char *rights_list_revision(const struct directory_user *user, const struct key_rights *rights,
                                 char ret_text[RIGHTS_LIST_REVISION_ROOM]);

/* Answer with a list that has only @user, with @rights. Errors: QH_ENOMEM. */
QH_RESULT rights_list_answer(struct request *request, const struct directory_user *user,
                             const struct key_rights *rights);

#endif
