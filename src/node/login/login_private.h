/* Shared by login.c and login_verify.c. */
#ifndef QH_NODE_LOGIN_PRIVATE_H
#define QH_NODE_LOGIN_PRIVATE_H

#include "node/login/login.h"

extern const char login_no_secret_memory[], login_pin_changed[]; /* details of errors */

/* Repeat the checks of login_begin(), because the request may have waited long, and other tries may
 * have failed since. Errors (with a detail): those of login_begin(), QH_ECONFLICT (the
 * verifier is outdated; *ret_tries is set). */
QH_RESULT login_check_again(struct request *request, uint32_t *ret_tries, const char **ret_detail);

/* Check the kept PIN again, by the role's present verifier. Only after login_submit(). */
void login_resubmit(struct request *request);

/* Take the present verifiers, and forget the result for the earlier ones. */
void login_refresh(struct request *request);

#endif
