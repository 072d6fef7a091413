/* Computes the CKA_ID that a private key, its public key and its certificates have in common, no
 * matter which tool made them. It is the SHA-1 of the public key's bits, as in a certificate's
 * subject key identifier (RFC 5280, 4.2.1.2). Pure. Thread: any. */
#ifndef QH_CRYPTO_KEY_ID_H
#define QH_CRYPTO_KEY_ID_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

#define KEY_ID_SIZE 20u

/* @spki: SubjectPublicKeyInfo in DER. Errors: QH_EMALFORMED, QH_ESYSTEM. */
QH_RESULT key_id(struct bytes spki, uint8_t ret_id[KEY_ID_SIZE]);

#endif
