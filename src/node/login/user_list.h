/* Builds the answers of UserList and UserSet. Thread: any. */
#ifndef QH_NODE_USER_LIST_H
#define QH_NODE_USER_LIST_H

#include "hsm/directory.h"
#include "node/request/request.h"

/* Answer with the user that request->message->user_set has made, or changed if @before is not NULL.
 * Inside view_enter(). Errors: QH_ENOMEM. */
QH_RESULT user_list_answer_set(struct request *request, const struct directory_user *before,
                               bool with_password);
/* Answer with the password that all holders of a role of the cluster share. Errors: QH_ENOMEM. */
QH_RESULT user_list_answer_shared(struct request *request, enum hsm_role role, bool has_password);

/* Count the clients that have used up their @tries. A revoked one stays in @logins, but does not
 * count. */
unsigned user_list_locked_clients(const struct directory *directory,
                                  const struct directory_logins *logins, uint32_t tries);
/* Is the login locked for at least one client? @partition is NULL for a role of the cluster. */
bool user_list_is_locked(const struct directory *directory,
                         const struct directory_partition *partition, enum hsm_role role,
                         const struct directory_logins *logins);

#endif
