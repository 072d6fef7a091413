/* Shared by login.c and login_verify.c. */
#ifndef QH_NODE_LOGIN_PRIVATE_H
#define QH_NODE_LOGIN_PRIVATE_H

#include "node/login/login.h"

extern const char login_no_secret_memory[]; /* the detail of an error */

/* Repeat the checks of login_begin(), because the request may have waited long, and other tries may
 * have failed since. Errors (with a detail): those of login_begin(), QH_ECONFLICT. */
QH_RESULT login_check_again(struct request *request, uint32_t *ret_tries, const char **ret_detail);

#endif
