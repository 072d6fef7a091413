/* Signatures by the audit key. */
#include "crypto/audit/statement.h"

#include <sodium.h>

#include "base/assert.h"

static QH_RESULT open_key(const struct secret *seed, uint8_t ret_public[AUDIT_PUBLIC_SIZE],
                          struct secret **ret_key)
{
    struct secret *key;
    enum qh_err err = secret_new(crypto_sign_SECRETKEYBYTES, &key);

    QH_ASSERT(secret_size(seed) == crypto_sign_SEEDBYTES);
    if (err == QH_OK) {
        (void)crypto_sign_seed_keypair(ret_public, secret_bytes(key), secret_view(seed));
        *ret_key = key;
    }
    return err;
}

QH_RESULT statement_sign(const struct secret *seed, struct bytes statement,
                         uint8_t ret_signature[AUDIT_SIGNATURE_SIZE])
{
    SECRET_SCOPED struct secret *key = NULL;
    uint8_t public[AUDIT_PUBLIC_SIZE];
    enum qh_err err = open_key(seed, public, &key);

    if (err == QH_OK) {
        (void)crypto_sign_detached(ret_signature, NULL, statement.base, statement.size,
                                   secret_view(key));
    }
    return err;
}

QH_RESULT statement_public(const struct secret *seed, uint8_t ret_public[AUDIT_PUBLIC_SIZE])
{
    SECRET_SCOPED struct secret *key = NULL;

    return open_key(seed, ret_public, &key);
}

QH_RESULT statement_check(const uint8_t public[AUDIT_PUBLIC_SIZE], struct bytes statement,
                          struct bytes signature)
{
    return signature.size == AUDIT_SIGNATURE_SIZE &&
                   crypto_sign_verify_detached(signature.base, statement.base, statement.size,
                                               public) == 0
               ? QH_OK
               : QH_ESIGNATURE;
}
