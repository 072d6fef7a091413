/* Logs in named users, for the library and the quadhsm command.
 *
 * A user has a password or a private key. With a key, the user signs a text that contains a
 * challenge from a node. The library has no private keys of users, so its caller signs.
 *
 * Thread: any. */
#ifndef QH_CLIENT_API_LOGIN_USER_H
#define QH_CLIENT_API_LOGIN_USER_H

#include <openssl/ssl.h>

#include "base/err.h"
#include "wire/login_text.h"
#include "proto/quadhsm.pb-c.h"

struct quadhsm;

#define LOGIN_USER_CHALLENGE_ROOM 128u

struct login_user {
    const char *name;
    Quadhsm__Role role;
    const void *password; /* NULL: the user signs */
    size_t password_size;
    uint8_t challenge[LOGIN_USER_CHALLENGE_ROOM];
    size_t challenge_size;
    const uint8_t *signature;
    size_t signature_size;
};

/* Store the answer to a UserChallenge in @user, and make the text that the user must sign. @handle
 * is NULL at a node's control socket. @partition has 16 bytes, or is NULL for a role of the
 * cluster. Errors: QH_EMALFORMED, QH_ENOMEM, QH_EROOM. */
QH_RESULT login_user_text(const struct quadhsm *handle, const Quadhsm__Response *challenge,
                          const uint8_t *partition, struct login_user *user,
                          char ret_text[LOGIN_TEXT_ROOM]);

/* The SHA-256 of the client's certificate, or of its key, which stays the same at a renewal. */
bool login_user_digest(const SSL_CTX *context, bool of_key, uint8_t ret_digest[32]);

/* Make the request that logs @user in. It borrows from @user and @login. */
void login_user_request(const struct login_user *user, Quadhsm__UserLogin *login,
                        Quadhsm__Request *ret_request);

#endif
