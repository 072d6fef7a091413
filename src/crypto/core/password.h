/* Makes and checks verifiers of PINs and passwords, and derives keys from passphrases, with
 * Argon2id. Each call takes tens of milliseconds and the memory given below, so never call it on an
 * event loop.
 * Thread: any. */
#ifndef QH_CRYPTO_CORE_PASSWORD_H
#define QH_CRYPTO_CORE_PASSWORD_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"

#define PASSWORD_VERIFIER_SIZE 128u      /* bytes, with the terminating zero */
#define PASSWORD_MEMORY_SIZE (64u << 20) /* bytes, of PINs */
#define PASSWORD_SALT_SIZE 16u

/* Errors: QH_ENOMEM. */
QH_RESULT password_make(const struct secret *password, char ret_verifier[PASSWORD_VERIFIER_SIZE]);

/* A password that ends in a line end also matches without it, because programs pass on the line
 * end of a PIN file. Otherwise the time does not depend on the password.
 * Errors: QH_EPIN, QH_EMALFORMED (not a verifier),
 * QH_ENOMEM. */
QH_RESULT password_check(const struct secret *password, const char *verifier);

/* Derive a key of 32 bytes from an operator's passphrase. This needs 256 MiB, but only once per
 * start.
 * Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT password_derive(const struct secret *passphrase, const uint8_t salt[PASSWORD_SALT_SIZE],
                          struct secret **ret_key);

#endif
