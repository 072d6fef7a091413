/* Uses the code of crypto/, as the PKCS#11 module does for public keys. */
#include "ksp/local.h"

#include <openssl/bn.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/fork.h"
#include "crypto/core/scoped.h"
#include "crypto/key/curve.h"
#include "crypto/mech/mech.h"
#include "ksp/blob.h"
#include "ksp/status.h"
#include "ksp/utf16.h"

void local_close(struct local_key *key)
{
    free(key->public.block);
    secret_free(key->private);
    *key = (struct local_key){.algorithm = NULL};
}

uint32_t local_bits(const struct local_key *key)
{
    return algorithm_is_rsa(key->algorithm) ? blob_count_bits(key->public.modulus)
                                            : key->algorithm->lengths.preset;
}

size_t local_output_size(const struct local_key *key)
{
    return algorithm_is_rsa(key->algorithm) ? key->public.modulus.size
                                            : 2 * algorithm_field_size(key->algorithm);
}

/* ---- keys of the cluster ---- */

static struct bytes value_of(const struct quadhsm_object *object, uint64_t type)
{
    const struct quadhsm_attribute *attribute = quadhsm_object_attribute(object, type);

    return attribute != NULL ? (struct bytes){attribute->value, attribute->size}
                             : (struct bytes){NULL, 0};
}

const struct algorithm *local_algorithm_of(const struct quadhsm_object *object)
{
    const struct algorithm *algorithm;
    uint64_t type;

    if (!quadhsm_object_number(object, QUADHSM_CKA_KEY_TYPE, &type) ||
        (type != QUADHSM_CKK_RSA && type != QUADHSM_CKK_EC)) {
        return NULL;
    }
    fork_gate_enter();
    algorithm = algorithm_by_params(value_of(object, QUADHSM_CKA_EC_PARAMS));
    fork_gate_leave();
    return algorithm;
}

enum cng_status local_from_object(const struct quadhsm_object *object, struct local_key *ret_key)
{
    struct local_key key = {.algorithm = local_algorithm_of(object)};
    enum qh_err err;

    if (key.algorithm == NULL) {
        return status_because(CNG_NOT_SUPPORTED,
                              "the key is neither RSA nor ECDSA on P-256, P-384 or P-521");
    }
    fork_gate_enter();
    err = algorithm_is_rsa(key.algorithm)
              ? key_import_rsa_public(value_of(object, QUADHSM_CKA_MODULUS),
                                      value_of(object, QUADHSM_CKA_PUBLIC_EXPONENT), &key.public)
              : key_import_ec_public(CKK_EC, value_of(object, QUADHSM_CKA_EC_PARAMS),
                                     value_of(object, QUADHSM_CKA_EC_POINT), &key.public);
    fork_gate_leave();
    if (err == QH_OK) {
        *ret_key = key;
    }
    return status_of(err);
}

static bool same_public(const struct key_public *left, const struct key_public *right)
{
    return bytes_compare(left->spki, right->spki) == 0;
}

bool local_matches(const struct local_key *key, const struct quadhsm_object *object)
{
    SCOPED(local_close) struct local_key other = {.algorithm = NULL};

    return local_algorithm_of(object) == key->algorithm &&
           local_from_object(object, &other) == CNG_OK && same_public(&key->public, &other.public);
}

/* ---- blobs ---- */

static BIGNUM *number_of(BN_CTX *context, struct bytes value)
{
    BIGNUM *number = BN_CTX_get(context);

    if (number == NULL) {
        return NULL;
    }
    BN_set_flags(number, BN_FLG_CONSTTIME);
    return BN_bin2bn(value.base, (int)value.size, number);
}

/* RSAPRIVATEBLOB has only the primes. The private exponent is the inverse of e modulo the least
 * common multiple of p - 1 and q - 1 (RFC 8017, 3.2). */
static QH_RESULT compute_exponent(const struct key_rsa_parts *rsa, struct secret *ret_exponent)
{
    static const struct bytes none = {(const uint8_t *)"", 0};
    SCOPED_BY(BN_CTX_free) BN_CTX *context = BN_CTX_secure_new();
    BIGNUM *e, *p, *q, *divisor, *product, *multiple, *d;
    bool done;

    if (context == NULL) {
        return QH_ENOMEM;
    }
    BN_CTX_start(context);
    e = number_of(context, rsa->e);
    p = number_of(context, rsa->p);
    q = number_of(context, rsa->q);
    divisor = number_of(context, none);
    product = number_of(context, none);
    multiple = number_of(context, none);
    d = number_of(context, none);
    done = e != NULL && p != NULL && q != NULL && d != NULL && BN_sub_word(p, 1) == 1 &&
           BN_sub_word(q, 1) == 1 && BN_gcd(divisor, p, q, context) == 1 &&
           BN_mul(product, p, q, context) == 1 &&
           BN_div(multiple, NULL, product, divisor, context) == 1 &&
           BN_mod_inverse(d, e, multiple, context) != NULL &&
           BN_bn2binpad(d, secret_bytes(ret_exponent), (int)secret_size(ret_exponent)) > 0;
    BN_CTX_end(context);
    return done ? QH_OK : QH_EATTRVALUE;
}

static QH_RESULT import_rsa(const struct blob *blob, struct local_key *key)
{
    SECRET_SCOPED struct secret *exponent = NULL;
    struct key_rsa_parts parts = {.n = blob->rsa.n, .e = blob->rsa.e};
    enum qh_err err;

    if (!blob->has_private) {
        return key_import_rsa_public(parts.n, parts.e, &key->public);
    }
    if (blob->rsa.d.size > 0) {
        return key_import_rsa_private(&blob->rsa, &key->private, &key->public);
    }
    err = secret_new(parts.n.size, &exponent);
    if (err == QH_OK) {
        err = compute_exponent(&blob->rsa, exponent);
    }
    if (err != QH_OK) {
        return err;
    }
    parts.d = (struct bytes){secret_view(exponent), secret_size(exponent)};
    return key_import_rsa_private(&parts, &key->private, &key->public);
}

static QH_RESULT import_ec(const struct blob *blob, struct local_key *key)
{
    struct quadhsm_attribute oid = quadhsm_curve(blob->algorithm->curve);
    struct bytes params = {oid.value, oid.size};
    uint8_t point[CURVE_POINT_SIZE_MAX] = {POINT_CONVERSION_UNCOMPRESSED};
    struct key_public derived = {.block = NULL};
    enum qh_err err;

    memcpy(point + 1, blob->xy.base, blob->xy.size);
    err = key_import_ec_public(CKK_EC, params, (struct bytes){point, 1 + blob->xy.size},
                               &key->public);
    if (err != QH_OK || !blob->has_private) {
        return err;
    }
    err = key_import_ec_private(CKK_EC, params, blob->value, &key->private, &derived);
    if (err == QH_OK && !same_public(&derived, &key->public)) {
        err = QH_EATTRVALUE;
    }
    free(derived.block);
    return err;
}

static QH_RESULT import_pkcs8(struct bytes data, struct local_key *key)
{
    enum qh_err err = key_import_pkcs8(CKK_RSA, data, &key->private, &key->public);

    if (err == QH_EKEYTYPE) {
        err = key_import_pkcs8(CKK_EC, data, &key->private, &key->public);
    }
    if (err != QH_OK) {
        return err;
    }
    key->algorithm = algorithm_by_params(key->public.ec_params);
    return key->algorithm != NULL ? QH_OK : QH_ECURVE;
}

enum cng_status local_from_blob(const uint16_t *type, struct bytes data, struct local_key *ret_key)
{
    struct local_key key = {.algorithm = NULL};
    struct blob blob = {.algorithm = NULL};
    enum cng_status status = utf16_equal(type, BLOB_PKCS8) ? CNG_OK : blob_read(type, data, &blob);
    enum qh_err err;

    if (status != CNG_OK) {
        return status;
    }
    key.algorithm = blob.algorithm;
    fork_gate_enter();
    if (blob.algorithm == NULL) {
        err = import_pkcs8(data, &key);
    } else {
        err = algorithm_is_rsa(blob.algorithm) ? import_rsa(&blob, &key) : import_ec(&blob, &key);
    }
    fork_gate_leave();
    if (err != QH_OK) {
        local_close(&key);
        return status_of(err);
    }
    *ret_key = key;
    return CNG_OK;
}

/* ---- operations ---- */

static struct mech_params params_of(const struct quadhsm_mechanism *mechanism)
{
    return (struct mech_params){.type = (CK_MECHANISM_TYPE)mechanism->type,
                                .hash = (CK_MECHANISM_TYPE)mechanism->hash,
                                .mgf = (CK_RSA_PKCS_MGF_TYPE)mechanism->mgf,
                                .salt_size = mechanism->salt_size,
                                .label = {mechanism->label, mechanism->label_size}};
}

static QH_RESULT open_public(const struct local_key *key, struct key **ret_public)
{
    return key_open(CKO_PUBLIC_KEY, algorithm_is_rsa(key->algorithm) ? CKK_RSA : CKK_EC,
                    key->public.spki, ret_public);
}

enum cng_status local_verify(const struct local_key *key, const struct quadhsm_mechanism *mechanism,
                             struct bytes data, struct bytes signature)
{
    struct mech_params params = params_of(mechanism);
    struct key *public;
    enum qh_err err;

    fork_gate_enter();
    err = open_public(key, &public);
    if (err == QH_OK) {
        err = mech_verify(public, &params, data, signature);
        key_free(public);
    }
    fork_gate_leave();
    return status_of(err);
}

enum cng_status local_encrypt(const struct local_key *key,
                              const struct quadhsm_mechanism *mechanism, struct bytes data,
                              uint8_t *ret_ciphertext)
{
    struct mech_params params = params_of(mechanism);
    struct key *public;
    enum qh_err err;
    size_t size;

    fork_gate_enter();
    err = open_public(key, &public);
    if (err == QH_OK) {
        err = mech_encrypt(public, &params, data, ret_ciphertext, local_output_size(key), &size);
        key_free(public);
    }
    fork_gate_leave();
    return status_of(err);
}
