/* Reads and writes the users of programs, also for the changes of their credentials. Thread:
 * control, inside view_enter(). */
#ifndef QH_NODE_LOGIN_HANDLE_PROGRAM_H
#define QH_NODE_LOGIN_HANDLE_PROGRAM_H

#include "node/approval/phrase.h"
#include "node/login/role_record.h"

#define LIMIT_PROGRAM_ROLE                                             \
    BETWEEN(QUADHSM__ROLE__ROLE_CO, QUADHSM__ROLE__ROLE_CU, QH_EINVAL, \
            "only crypto officers and crypto users have gateways and credentials")

QH_RESULT handle_program_load_user(const struct request *request, const struct store *store,
                                   const struct directory_user *user,
                                   struct role_record *ret_record);
/* @changed is a shallow copy of the record's message, so it keeps the fields of later versions. */
QH_RESULT handle_program_put_user(const struct request *request, const struct role_record *record,
                                  const Qhrec__User *changed, struct change_list *list);
/* Find a client that can log in to the request's partition as @role. */
QH_RESULT handle_program_find_client(const struct request *request, const char *name,
                                     Quadhsm__Role role, const struct directory_client **ret_client,
                                     const char **ret_detail);
void handle_program_say_gateways(struct draft *draft, const struct directory_user *user);

#endif
