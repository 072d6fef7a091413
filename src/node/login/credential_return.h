/* Keeps a user that comes back from taking the logins of a running program. The older of two
 * credentials wins (hsm/directory_credential.h), so a returning credential becomes younger than
 * each present one that might accept the same certificate or JWT. In the trash a credential keeps
 * its logins from all others except its copies, so after an undelete it yields only to these.
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_LOGIN_CREDENTIAL_RETURN_H
#define QH_NODE_LOGIN_CREDENTIAL_RETURN_H

#include "node/change/change.h"

/* Change the record of a user that is not present yet. Returns false if it needs no change. */
bool credential_return_user(const struct request *request, Qhrec__User *user, bool undeleted);
/* Change the users of a deleted partition, as many as fit into one transaction.
 * Errors: those of record_load() and record_seal(). */
QH_RESULT credential_return_partition(const struct request *request, const struct store *store,
                                      const uint8_t partition[PARTITION_ID_SIZE],
                                      struct change_list *list);

#endif
