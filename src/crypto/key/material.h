/* Converts key material between PKCS#8 or SubjectPublicKeyInfo and its numbers, and loads the
 * numbers into OpenSSL. It has a parser of its own, because OpenSSL's decoders take 80 times as
 * long as making the key from its numbers, and leave a copy of a private key on the heap. */
#ifndef QH_CRYPTO_KEY_MATERIAL_H
#define QH_CRYPTO_KEY_MATERIAL_H

#include <openssl/evp.h>
#include <stdbool.h>

#include "base/cryptoki.h"
#include "base/err.h"
#include "base/secret.h"
#include "crypto/core/scoped.h"
#include "crypto/key/curve.h"
#include "crypto/key/parts.h"

#define MATERIAL_RSA_SIZE_MAX (KEY_RSA_BITS_MAX / 8u) /* bytes of a number */
#define MATERIAL_EXPONENT_SIZE_MAX 8u                 /* bytes of a public exponent */
#define MATERIAL_RSA_PARTS 8u

/* Numbers are big-endian. Everything points into what was parsed. */
struct material {
    CK_KEY_TYPE type;
    struct key_rsa_parts rsa;  /* CKK_RSA: n and e, and all others or none */
    const struct curve *curve; /* CKK_EC, CKK_EC_EDWARDS, CKK_EC_MONTGOMERY */
    struct bytes value;        /* of a private key on a curve */
    struct bytes point;        /* raw, without a DER wrapper; empty if unknown */
};

/* The envelope of a key, which is alike for all types. A wrong type is reported before a fault
 * that comes after the algorithm, so the parser of a type looks at @whole last. */
struct material_envelope {
    struct bytes_reader algorithm; /* the content of AlgorithmIdentifier; failed if there is none */
    struct bytes key;
    bool whole;
};
struct material_envelope material_open_pkcs8(struct bytes pkcs8);
struct material_envelope material_open_spki(struct bytes spki);

/* Errors of both: QH_EMALFORMED, QH_EKEYTYPE if it is a key of another type, QH_ECURVE. */
QH_RESULT material_parse_private(CK_KEY_TYPE type, struct bytes pkcs8,
                                 struct material *ret_material);
QH_RESULT material_parse_public(CK_KEY_TYPE type, struct bytes spki, struct material *ret_material);

/* Check the sizes of RSA numbers, and that they are odd where they must be. Do this before any
 * other use of the numbers. Errors: QH_EKEYSIZE, QH_EATTRVALUE. */
QH_RESULT material_check_rsa(const struct key_rsa_parts *rsa);
unsigned material_bits(struct bytes number);

/* @ec_params: as asked for, see key_generate_ec(). Owns: free(ret_public->block). */
QH_RESULT material_write_public(const struct material *material, struct bytes ec_params,
                                struct key_public *ret_public);

/* Write both halves, or none on failure. */
QH_RESULT material_write_pair(const struct material *material, struct bytes ec_params,
                              struct secret **ret_private, struct key_public *ret_public);

/* Errors: QH_EMALFORMED if OpenSSL refuses the numbers, QH_ENOMEM, QH_ESYSTEM.
 * Owns: EVP_PKEY_free(). */
QH_RESULT material_load(const struct material *material, bool private, EVP_PKEY **ret_pkey);
/* The same from the parameters of OpenSSL for @algorithm. */
QH_RESULT material_load_params(const char *algorithm, bool private, OSSL_PARAM *params,
                               EVP_PKEY **ret_pkey);
/* Check that a private value is greater than 0 and less than the order. Errors: QH_EATTRVALUE,
 * QH_ENOMEM. */
QH_RESULT material_check_value(const struct curve *curve, struct bytes value);
/* Remove the wrapper of a point. Programs pass points raw, in an OCTET STRING or in a BIT STRING.
 * The result is empty if its size does not fit the curve. */
struct bytes material_unwrap_point(const struct curve *curve, struct bytes point);
/* Compute the point of a private value, or check that a point is on its curve. The result is
 * uncompressed.
 * Errors: QH_EATTRVALUE, QH_ENOMEM. */
QH_RESULT material_derive_point(const struct curve *curve, struct bytes value,
                                uint8_t ret_point[CURVE_POINT_SIZE_MAX]);
QH_RESULT material_check_point(const struct curve *curve, struct bytes point,
                               uint8_t ret_point[CURVE_POINT_SIZE_MAX]);

/* The eight numbers of RSA in PKCS#8's order: n e d p q dp dq qinv. */
extern const char *const material_rsa_names[MATERIAL_RSA_PARTS]; /* OpenSSL's */
void material_list_rsa(const struct key_rsa_parts *rsa, struct bytes ret_list[MATERIAL_RSA_PARTS]);
struct key_rsa_parts material_unlist_rsa(const struct bytes list[MATERIAL_RSA_PARTS]);

/* Clear OpenSSL's error queue of this thread and translate its last failure: QH_ENOMEM or
 * QH_ESYSTEM if OpenSSL itself failed, or @otherwise if it refused the input. */
enum qh_err material_error(enum qh_err otherwise);

/* Check that the numbers belong together: n is p times q, and d, dp, dq, qinv are inverses. This
 * does not test whether p and q are prime, because that takes seconds for the largest keys, and
 * somebody who imports a key knows its factors anyway. Errors of both: QH_EATTRVALUE, QH_ENOMEM. */
QH_RESULT key_rsa_check(const struct key_rsa_parts *parts);

/* Compute p, q, dp, dq, qinv from n, e, d, because signing with them takes a quarter of the time.
 * @room has space for these 5 numbers, of MATERIAL_RSA_SIZE_MAX bytes each. */
QH_RESULT key_rsa_complete(struct key_rsa_parts *parts, uint8_t *room);

#endif
