/* Logins of named users. */
#include "client/api/login_user.h"

#include <string.h>

#include "base/os/fork.h"
#include "client/cluster/handle.h"
#include "client/core/message.h"
#include "crypto/core/signer.h"

bool login_user_digest(const SSL_CTX *context, bool of_key, uint8_t ret_digest[32])
{
    const X509 *certificate = SSL_CTX_get0_certificate(context);
    unsigned size = 0;
    bool done;

    fork_gate_enter();
    done = certificate != NULL &&
           (of_key ? X509_pubkey_digest : X509_digest)(certificate, EVP_sha256(), ret_digest,
                                                       &size) == 1 &&
           size == 32;
    fork_gate_leave();
    return done;
}

static QH_RESULT take_challenge(const Quadhsm__Response *response, struct login_user *user)
{
    const ProtobufCBinaryData *data;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_OUTPUT) {
        return QH_EMALFORMED;
    }
    data = &response->output->data;
    if (data->len == 0 || data->len > sizeof user->challenge) {
        return QH_EMALFORMED;
    }
    memcpy(user->challenge, data->data, data->len);
    user->challenge_size = data->len;
    return QH_OK;
}

QH_RESULT login_user_text(const struct quadhsm *handle, const Quadhsm__Response *challenge,
                          const uint8_t *partition, struct login_user *user,
                          char ret_text[LOGIN_TEXT_ROOM])
{
    uint8_t fingerprint[32];
    struct login_text what = {.purpose = SIGNER_LOGIN,
                              .fingerprint = handle != NULL ? fingerprint : NULL,
                              .partition = partition,
                              .role = (unsigned)user->role,
                              .user = user->name};
    enum qh_err err = take_challenge(challenge, user);

    if (err != QH_OK) {
        return err;
    }
    /* Nodes still accept the handle's first certificate while its successor is in use. */
    if (handle != NULL && !login_user_digest(handle->context, false, fingerprint)) {
        return QH_ENOMEM;
    }
    what.challenge = (struct bytes){user->challenge, user->challenge_size};
    return login_text_make(&what, ret_text);
}

void login_user_request(const struct login_user *user, Quadhsm__UserLogin *login,
                        Quadhsm__Request *ret_request)
{
    *ret_request = MESSAGE_REQUEST(USER_LOGIN, user_login, login);
    quadhsm__user_login__init(login);
    login->name = (char *)(uintptr_t)user->name;
    login->role = user->role;
    if (user->password != NULL) {
        login->password = message_bytes(user->password, user->password_size);
    } else {
        login->challenge = message_bytes(user->challenge, user->challenge_size);
        login->signature = message_bytes(user->signature, user->signature_size);
    }
}
