/* Builds the text that a user signs to log in with a key. Client and node build the same text, and
 * only the signature is sent. The text names the client's certificate, so an intercepted signature
 * is useless to any other client, and in any other cluster where the user has the same key. Pure.
 * Thread: any. */
#ifndef QH_WIRE_LOGIN_TEXT_H
#define QH_WIRE_LOGIN_TEXT_H

#include "base/bytes.h"
#include "base/err.h"

#define LOGIN_TEXT_ROOM 1024u

struct login_text {
    const char *purpose;        /* its first line: SIGNER_LOGIN of crypto/core/signer.h */
    const uint8_t *fingerprint; /* 32 bytes, of the client's certificate; NULL: a control socket */
    const uint8_t *partition;   /* 16 bytes; NULL: a role of the cluster */
    unsigned role;              /* its number in the protocol */
    const char *user;
    struct bytes challenge; /* from the node */
};

/* The text ends with a zero byte, which is not signed. Errors: QH_EROOM. */
QH_RESULT login_text_make(const struct login_text *what, char ret_text[LOGIN_TEXT_ROOM]);

#endif
