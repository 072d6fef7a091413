/* Signatures of people: a user signs a challenge to log in, and an officer signs an approval. The
 * private key is in a file or in any PKCS#11 token, so only keys and signatures that tokens
 * commonly support are used:
 *
 *   Ed25519                      over the text
 *   ECDSA on P-256, -384, -521   over the SHA-256 of the text; r || s
 *   RSA, 2,048 to 8,192 bits     PKCS#1 v1.5 over the SHA-256 of the text
 *
 * The first line of the signed text says what it is for, so a signature is not valid for another
 * purpose. Pure. Thread: any. */
#ifndef QH_CRYPTO_CORE_SIGNER_H
#define QH_CRYPTO_CORE_SIGNER_H

#include "base/buffer.h"
#include "base/cryptoki.h"
#include "base/err.h"
#include "base/secret.h"

#define SIGNER_SIGNATURE_SIZE_MAX 1024u /* bytes */
#define SIGNER_LOGIN "quadhsm login\n"
#define SIGNER_APPROVAL "quadhsm approval\n"

/* @public_key is a SubjectPublicKeyInfo in DER. The mechanism that a token must sign with:
 * CKM_EDDSA, CKM_ECDSA (which gets the hash) or CKM_SHA256_RSA_PKCS.
 * Errors: QH_EMALFORMED, QH_EKEYTYPE, QH_EKEYSIZE, QH_ECURVE. */
QH_RESULT signer_mechanism(struct bytes public_key, CK_MECHANISM_TYPE *ret_mechanism);
/* Is @public_key such a key, in strict DER, with any curve named and any point uncompressed? */
bool signer_is_canonical(struct bytes public_key);

/* Errors: QH_ESIGNATURE, and those above; QH_ENOMEM. */
QH_RESULT signer_verify(struct bytes public_key, struct bytes text, struct bytes signature);
/* The same for a JSON Web Signature, in which P-384 and P-521 have SHA-384 and SHA-512. */
bool signer_verify_jws(struct bytes public_key, struct bytes text, struct bytes signature);

/* Sign with a private key in PKCS#8 DER.
 * Errors: those of signer_mechanism(), QH_ENOMEM. */
QH_RESULT signer_sign(const struct secret *private_key, struct bytes text,
                      uint8_t ret_signature[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size);

#endif
