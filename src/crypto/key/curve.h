/* The supported curves, and the names that PKCS#11 has for them. Pure. Thread: any. */
#ifndef QH_CRYPTO_KEY_CURVE_H
#define QH_CRYPTO_KEY_CURVE_H

#include <stdbool.h>
#include <stddef.h>

#include <openssl/ec.h>

#include "base/bytes.h"
#include "base/cryptoki.h"
#include "base/err.h"

#define CURVE_FIELD_SIZE_MAX 66u  /* bytes, of P-521 */
#define CURVE_POINT_SIZE_MAX 133u /* bytes, uncompressed, of P-521 */
#define CURVE_NAMES_MAX 3u

struct curve {
    CK_KEY_TYPE type;  /* CKK_EC, CKK_EC_EDWARDS or CKK_EC_MONTGOMERY */
    const char *name;  /* OpenSSL's */
    int nid;           /* OpenSSL's */
    unsigned bits;     /* of the order; for CKK_EC_EDWARDS and _MONTGOMERY 255 or 448 */
    size_t size;       /* bytes of a private value, and of half an ECDSA signature */
    size_t point_size; /* bytes: uncompressed, or as the curve has it */
    struct bytes names[CURVE_NAMES_MAX]; /* CKA_EC_PARAMS; the first is the OID in PKCS#8 */
};

bool curve_is_type(CK_KEY_TYPE type);
/* Find the curve that CKA_EC_PARAMS or an AlgorithmIdentifier names. Some programs write the
 * parameters of a curve instead of its name (ECParameters, RFC 3279, 2.3.5). They are accepted only
 * if all of them are those of a supported curve: field, coefficients, generator, order, cofactor
 * and seed. Other parameters are refused, because with another generator anybody can make a private
 * key for an existing public key. Errors: QH_ECURVE, QH_ENOMEM. */
QH_RESULT curve_find(CK_KEY_TYPE type, struct bytes ec_params, const struct curve **ret_curve);
/* The CKA_EC_PARAMS of a new key: @ec_params as the client gave them, or the curve's name if they
 * were explicit parameters. */
struct bytes curve_params(const struct curve *curve, struct bytes ec_params);
/* Does it take less than 50 us to generate a key pair on this curve? False for explicit parameters
 * and unknown curves. */
bool curve_is_quick(CK_KEY_TYPE type, struct bytes ec_params);

/* OpenSSL's group of a curve of type CKK_EC, or NULL without memory. Groups are cached, because
 * making one takes longer than a key pair on P-256. Owns: the process, until it ends. */
const EC_GROUP *curve_group(const struct curve *curve);

#endif
