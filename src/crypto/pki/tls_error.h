/* Turns OpenSSL's errors into text, for nodes and clients alike. Thread: any. */
#ifndef QH_CRYPTO_PKI_TLS_ERROR_H
#define QH_CRYPTO_PKI_TLS_ERROR_H

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>

#define TLS_TEXT_ROOM 256u

/* Get the reason why the last call on @ssl failed, from OpenSSL's error queue, which is then empty.
 * @ssl may be NULL. This never fails; a long text is cut off. */
static inline void tls_error_text(const SSL *ssl, char *ret_text, size_t room)
{
    long verified = ssl != NULL ? SSL_get_verify_result(ssl) : X509_V_OK;
    /* After a handshake the last error is the informative one. After reading a file the first one
     * is the cause. */
    unsigned long error = ssl != NULL ? ERR_peek_last_error() : ERR_peek_error();
    const char *reason =
        ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);

    ERR_clear_error();
    if (reason == NULL) {
        reason = error == 0 ? "no reason given" : "unknown error";
    }
    (void)snprintf(ret_text, room, "%s%s%s", reason, verified != X509_V_OK ? ": " : "",
                   verified != X509_V_OK ? X509_verify_cert_error_string(verified) : "");
}

#endif
