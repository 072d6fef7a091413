/* Signs and checks statements with the audit key (Ed25519). The caller begins each statement with
 * its purpose, so that no signature is valid for another one. Pure. Thread: any. */
#ifndef QH_CRYPTO_AUDIT_STATEMENT_H
#define QH_CRYPTO_AUDIT_STATEMENT_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"

#define AUDIT_PUBLIC_SIZE 32u
#define AUDIT_SIGNATURE_SIZE 64u

/* @seed: 32 bytes. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT statement_sign(const struct secret *seed, struct bytes statement,
                         uint8_t ret_signature[AUDIT_SIGNATURE_SIZE]);
QH_RESULT statement_public(const struct secret *seed, uint8_t ret_public[AUDIT_PUBLIC_SIZE]);
/* Errors: QH_ESIGNATURE. */
QH_RESULT statement_check(const uint8_t public[AUDIT_PUBLIC_SIZE], struct bytes statement,
                          struct bytes signature);

#endif
