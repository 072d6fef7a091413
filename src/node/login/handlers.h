/* Handlers for logins and PINs. There is one function for each operation of the protocol, and
 * handlers.c lists it. A handler begins on the service thread, after the request was authorized and
 * has waited for its revision. It ends with request_answer(), either at once or after
 * request_run_on(). */
#ifndef QH_NODE_LOGIN_HANDLERS_H
#define QH_NODE_LOGIN_HANDLERS_H

#include "node/request/request.h"

/* handle_login.c */
void handle_slots(struct request *request);
void handle_login(struct request *request);
void handle_user_challenge(struct request *request);
void handle_user_login(struct request *request);
/* handle_role.c */
void handle_role_init(struct request *request);
void handle_role_passwd(struct request *request);
void handle_role_unlock(struct request *request);
/* handle_user.c */
void handle_user_set(struct request *request);
void handle_user_remove(struct request *request);
void handle_user_unlock(struct request *request);
void handle_user_passwd(struct request *request);
/* user_list.c */
void handle_user_list(struct request *request);
/* handle_credential.c */
void handle_program_set(struct request *request);
void handle_credential_add(struct request *request);
void handle_credential_remove(struct request *request);
/* credential_list.c */
void handle_credential_list(struct request *request);
/* handle_credential_login.c */
void handle_credential_login(struct request *request);
/* handle_reset.c */
void handle_password_reset(struct request *request);

#endif
