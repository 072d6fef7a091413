/* The current login. As PKCS#11 demands, a process has one login for each token. The functions that
 * log in and out are in login_user.c. */
#ifndef QH_PKCS11_LOGIN_H
#define QH_PKCS11_LOGIN_H

#include "pkcs11/module.h"

/* The number of the login that calls are made under, or 0 if nobody is logged in. */
uint64_t login_current(struct slot *slot);
enum quadhsm_role login_role(struct slot *slot);
/* The cluster says that this login has ended, for example because the PIN was changed. If the
 * application logs in again, its handles stay valid. */
void login_lost(struct slot *slot, uint64_t login);
/* The PIN has changed. A forked child must now ask a node whether a PIN is right. */
void login_forget_pin(struct slot *slot);
/* Log out if @slot has no sessions left, as the standard demands. */
void login_end(struct slot *slot);

#endif
