/* Opens keys for use, and generates and imports keys. An open key keeps OpenSSL's contexts between
 * operations, because creating them takes as long as an EC signature.
 *
 * Material is the stored form of a key: PKCS#8 DER of a private key, SubjectPublicKeyInfo DER of a
 * public key, the raw bytes of a secret key.
 *
 * Thread: a key belongs to one thread; each thread opens its own. */
#ifndef QH_CRYPTO_KEY_KEY_H
#define QH_CRYPTO_KEY_KEY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/cryptoki.h"
#include "base/err.h"
#include "base/scoped.h"
#include "base/secret.h"
#include "crypto/key/parts.h"

#define KEY_SECRET_SIZE_MAX 4096u /* bytes, of a generic secret */

struct key;

/* @object_class: CKO_PRIVATE_KEY, CKO_PUBLIC_KEY or CKO_SECRET_KEY. @type: CKK_RSA, CKK_EC,
 * CKK_EC_EDWARDS, CKK_EC_MONTGOMERY, CKK_AES, CKK_GENERIC_SECRET (and CKK_SHA*_HMAC, CKK_HKDF),
 * CKK_DES3, CKK_ML_KEM, CKK_ML_DSA, CKK_SLH_DSA. The key's memory is wiped when it is released. RSA
 * keys below KEY_RSA_BITS_MIN and triple DES only verify, decrypt and unwrap. Errors:
 * QH_EMALFORMED, QH_EKEYTYPE, QH_EKEYSIZE, QH_ECURVE, QH_ENOMEM, QH_EUNSUPPORTED (a post-quantum
 * key needs OpenSSL 3.5). Owns:   copies what it needs; key_free(). */
QH_RESULT key_open(CK_OBJECT_CLASS object_class, CK_KEY_TYPE type, struct bytes material,
                   struct key **ret_key);
void key_free(struct key *key); /* NULL is allowed */
#define KEY_SCOPED SCOPED(key_cleanup)
static inline void key_cleanup(struct key **key)
{
    key_free(*key);
}
CK_OBJECT_CLASS key_class(const struct key *key);
CK_KEY_TYPE key_type(const struct key *key);
/* Of the modulus, the curve's order, the secret or the post-quantum public key. */
unsigned key_bits(const struct key *key);

/* Generate keys. EC: @ec_params is the DER of a named curve's OID, or the PrintableString
 * "edwards25519" for an Edwards curve, or "curve25519" for a Montgomery curve.
 * ret_public->ec_params has the same form (curve_params()). This is slow, so never call it on an
 * event loop, except key_generate_ec() if curve_is_quick().
 * Errors: QH_EKEYSIZE (an RSA size must be even), QH_ECURVE, QH_EATTRVALUE (the exponent must be
 * odd, 65,537 to 2^64-1), QH_EKEYTYPE, QH_ENOMEM, QH_ESYSTEM.
 * Owns: *ret_private: secret_free(); ret_public->block: free(). */
QH_RESULT key_generate_rsa(unsigned bits, struct bytes exponent, struct secret **ret_private,
                           struct key_public *ret_public);
QH_RESULT key_generate_ec(CK_KEY_TYPE type, struct bytes ec_params, struct secret **ret_private,
                          struct key_public *ret_public);
QH_RESULT key_generate_secret(CK_KEY_TYPE type, size_t size, struct secret **ret_secret);

/* Import from PKCS#11 components. RSA private: all of n, e, d, p, q, dp, dq, qinv; or only n, e, d.
 * EC private: params and value. Public: n and e, or params and point (raw, OCTET STRING or BIT
 * STRING). Errors: QH_EATTRVALUE, QH_EKEYSIZE, QH_ECURVE, QH_ENOMEM. */
QH_RESULT key_import_rsa_private(const struct key_rsa_parts *parts, struct secret **ret_private,
                                 struct key_public *ret_public);
QH_RESULT key_import_ec_private(CK_KEY_TYPE type, struct bytes ec_params, struct bytes value,
                                struct secret **ret_private, struct key_public *ret_public);
QH_RESULT key_import_rsa_public(struct bytes n, struct bytes e, struct key_public *ret_public);
QH_RESULT key_import_ec_public(CK_KEY_TYPE type, struct bytes ec_params, struct bytes ec_point,
                               struct key_public *ret_public);

/* Import a private key from PKCS#8 DER of another program. Errors: QH_EMALFORMED, QH_EKEYTYPE (a
 * key of another type), QH_EUNSUPPORTED (pq.h), and as above. */
QH_RESULT key_import_pkcs8(CK_KEY_TYPE type, struct bytes pkcs8, struct secret **ret_private,
                           struct key_public *ret_public);

/* Private components for C_GetAttributeValue on keys that are not sensitive: d, p, q, dp, dq, qinv
 * of RSA or the value (d) of EC. The spans point into *ret_block. */
QH_RESULT key_private_parts(CK_KEY_TYPE type, struct bytes material, struct key_rsa_parts *ret_rsa,
                            struct bytes *ret_ec_value, struct secret **ret_block);

/* Computes the CKA_ID that a private key, its public key and its certificates have in common, no
 * matter which tool made them. It is the SHA-1 of the public key's bits, as in a certificate's
 * subject key identifier (RFC 5280, 4.2.1.2). Pure. Thread: any. */
#define KEY_ID_SIZE 20u

/* @spki: SubjectPublicKeyInfo in DER. Errors: QH_EMALFORMED, QH_ESYSTEM. */
QH_RESULT key_id(struct bytes spki, uint8_t ret_id[KEY_ID_SIZE]);

#endif
