/* The numbers that a key consists of, as PKCS#11 names them. */
#ifndef QH_CRYPTO_KEY_PARTS_H
#define QH_CRYPTO_KEY_PARTS_H

#include <stdint.h>

#include "base/bytes.h"

#define KEY_RSA_BITS_MIN 2048u      /* to generate, sign and encrypt */
#define KEY_RSA_WEAK_BITS_MIN 1024u /* to verify, decrypt and unwrap */
#define KEY_RSA_BITS_MAX 8192u

/* Numbers are big-endian. */
struct key_rsa_parts {
    struct bytes n, e, d, p, q, dp, dq, qinv;
};

/* The public attributes of a key pair, with values as in PKCS#11: big-endian numbers without
 * leading zeroes, CKA_EC_PARAMS as DER of the curve's OID, CKA_EC_POINT as DER OCTET STRING. Unused
 * fields are empty. */
struct key_public {
    struct bytes modulus, public_exponent; /* RSA */
    struct bytes ec_params, ec_point;      /* EC, Edwards, Montgomery */
    unsigned long parameter_set;           /* ML-KEM, ML-DSA, SLH-DSA: CKP_* */
    struct bytes value;                    /* the same: the public key as FIPS 203 to 205 have it */
    struct bytes spki;                     /* SubjectPublicKeyInfo DER, always */
    uint8_t *block;                        /* the fields above point into it: free() */
};

#endif
