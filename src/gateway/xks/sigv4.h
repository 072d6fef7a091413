/* Checks the Authorization header of AWS's Signature Version 4, for the service kms-xks-proxy.
 *
 * The target must already be canonical, which a path of XKS is: it has no query, and no character
 * that needs an escape. The signature always covers the whole body. Pure. Thread: any. */
#ifndef QH_GATEWAY_XKS_SIGV4_H
#define QH_GATEWAY_XKS_SIGV4_H

#include "client/api/credential.h"
#include "gateway/http/message.h"

#define SIGV4_SKEW_MAX_S 300u     /* between the time of a request and the gateway's clock */
#define SIGV4_HEADERS_MAX 32u     /* signed ones */
#define SIGV4_NAME_LENGTH_MAX 64u /* of a signed header */

/* Say which key has signed the complete @message. Returns NULL, or a static text that says what is
 * wrong with the headers or their time. */
const char *sigv4_read_scope(const struct message *message, uint64_t now_unix_s,
                             struct credential_scope *ret_scope);
/* Is the signature right for the signing key of that scope? */
bool sigv4_verify(const struct message *message, const uint8_t key[CREDENTIAL_SIGNING_KEY_SIZE]);

#endif
