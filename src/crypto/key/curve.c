/* Lists the supported curves, and recognizes them by name or by explicit parameters. */
#include "crypto/key/curve.h"

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/obj_mac.h>
#include <stdatomic.h>

#include "crypto/core/der.h"
#include "crypto/core/library.h"
#include "crypto/core/scoped.h"

/* A string literal's bytes without its terminating zero. */
#define CURVE_NAME(text)                          \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }

/* A Brainpool curve over a prime field. @last ends its OID under 1.3.36.3.3.2.8.1.1 (RFC 5639). */
#define BRAINPOOL(name, nid, bits, last)                                \
    {                                                                   \
        CKK_EC, name, nid, bits, (bits) / 8, 1 + 2 * (bits) / 8,        \
        {                                                               \
            CURVE_NAME("\x06\x09\x2b\x24\x03\x03\x02\x08\x01\x01" last) \
        }                                                               \
    }

/* Edwards and Montgomery curves: RFC 8410's OID, PKCS#11's PrintableString, and the OID that
 * PKCS#11 3.0 named before, which older programs still send. */
static const struct curve curves[] = {
    {CKK_EC, "P-224", NID_secp224r1, 224, 28, 57, {CURVE_NAME("\x06\x05\x2b\x81\x04\x00\x21")}},
    {CKK_EC,
     "P-256",
     NID_X9_62_prime256v1,
     256,
     32,
     65,
     {CURVE_NAME("\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07")}},
    {CKK_EC, "P-384", NID_secp384r1, 384, 48, 97, {CURVE_NAME("\x06\x05\x2b\x81\x04\x00\x22")}},
    {CKK_EC, "P-521", NID_secp521r1, 521, 66, 133, {CURVE_NAME("\x06\x05\x2b\x81\x04\x00\x23")}},
    {CKK_EC, "secp256k1", NID_secp256k1, 256, 32, 65, {CURVE_NAME("\x06\x05\x2b\x81\x04\x00\x0a")}},
    BRAINPOOL("brainpoolP256r1", NID_brainpoolP256r1, 256, "\x07"),
    BRAINPOOL("brainpoolP256t1", NID_brainpoolP256t1, 256, "\x08"),
    BRAINPOOL("brainpoolP320r1", NID_brainpoolP320r1, 320, "\x09"),
    BRAINPOOL("brainpoolP320t1", NID_brainpoolP320t1, 320, "\x0a"),
    BRAINPOOL("brainpoolP384r1", NID_brainpoolP384r1, 384, "\x0b"),
    BRAINPOOL("brainpoolP384t1", NID_brainpoolP384t1, 384, "\x0c"),
    BRAINPOOL("brainpoolP512r1", NID_brainpoolP512r1, 512, "\x0d"),
    BRAINPOOL("brainpoolP512t1", NID_brainpoolP512t1, 512, "\x0e"),
    {CKK_EC_EDWARDS,
     "ED25519",
     NID_ED25519,
     255,
     32,
     32,
     {CURVE_NAME("\x06\x03\x2b\x65\x70"),
      CURVE_NAME("\x13\x0c"
                 "edwards25519"),
      CURVE_NAME("\x06\x09\x2b\x06\x01\x04\x01\xda\x47\x0f\x01")}},
    {CKK_EC_EDWARDS,
     "ED448",
     NID_ED448,
     448,
     57,
     57,
     {CURVE_NAME("\x06\x03\x2b\x65\x71"),
      CURVE_NAME("\x13\x0a"
                 "edwards448"),
      CURVE_NAME("\x06\x09\x2b\x06\x01\x04\x01\xda\x47\x0f\x02")}},
    {CKK_EC_MONTGOMERY,
     "X25519",
     NID_X25519,
     255,
     32,
     32,
     {CURVE_NAME("\x06\x03\x2b\x65\x6e"),
      CURVE_NAME("\x13\x0a"
                 "curve25519"),
      CURVE_NAME("\x06\x0a\x2b\x06\x01\x04\x01\x97\x55\x01\x05\x01")}},
    {CKK_EC_MONTGOMERY,
     "X448",
     NID_X448,
     448,
     56,
     56,
     {CURVE_NAME("\x06\x03\x2b\x65\x6f"), CURVE_NAME("\x13\x08"
                                                     "curve448")}},
};

bool curve_is_type(CK_KEY_TYPE type)
{
    return type == CKK_EC || type == CKK_EC_EDWARDS || type == CKK_EC_MONTGOMERY;
}

#define CURVES (sizeof curves / sizeof curves[0])

/* ---- curves that are written out ---- */

/* ECParameters. Numbers are big-endian, without leading zeroes. */
struct written {
    struct bytes prime, a, b, seed, generator, order, cofactor; /* the seed may be empty */
};

static bool read_written(struct bytes ec_params, struct written *ret_written)
{
    static const uint8_t prime_field[] = {0x2a, 0x86, 0x48, 0xce, 0x3d, 0x01, 0x01};
    static const uint8_t one = 1;
    struct bytes_reader reader, all, field, curve;
    struct bytes version, field_type;

    bytes_reader_init(&reader, ec_params.base, ec_params.size);
    der_enter(&reader, DER_SEQUENCE, &all);
    version = der_read_uint(&all);
    der_enter(&all, DER_SEQUENCE, &field);
    field_type = der_read(&field, DER_OID);
    ret_written->prime = der_read_uint(&field);
    der_enter(&all, DER_SEQUENCE, &curve);
    ret_written->a = der_trim(der_read(&curve, DER_OCTET_STRING));
    ret_written->b = der_trim(der_read(&curve, DER_OCTET_STRING));
    ret_written->seed =
        der_next_is(&curve, DER_BIT_STRING) ? der_read_bits(&curve) : (struct bytes){NULL, 0};
    ret_written->generator = der_read(&all, DER_OCTET_STRING);
    ret_written->order = der_read_uint(&all);
    ret_written->cofactor =
        der_next_is(&all, DER_INTEGER) ? der_read_uint(&all) : (struct bytes){&one, 1};
    return der_done(&reader) && der_done(&all) && der_done(&field) && der_done(&curve) &&
           version.size == 1 && version.base[0] >= 1 && version.base[0] <= 3 &&
           bytes_compare(field_type, (struct bytes){prime_field, sizeof prime_field}) == 0;
}

static bool is_number(struct bytes written, const BIGNUM *number)
{
    uint8_t own[CURVE_FIELD_SIZE_MAX + 1]; /* an order may be longer than the field */
    int size = number == NULL ? -1 : BN_num_bytes(number);

    return size >= 0 && (size_t)size <= sizeof own && BN_bn2bin(number, own) == size &&
           bytes_compare(written, (struct bytes){own, (size_t)size}) == 0;
}

/* Accept the generator in uncompressed, compressed or hybrid form, because files use all three. */
static bool is_generator(struct bytes written, const EC_GROUP *group, BN_CTX *ctx)
{
    SCOPED_BY(EC_POINT_free) EC_POINT *point = EC_POINT_new(group);

    return point != NULL &&
           EC_POINT_oct2point(group, point, written.base, written.size, ctx) == 1 &&
           EC_POINT_cmp(group, point, EC_GROUP_get0_generator(group), ctx) == 0;
}

/* A seed only shows where a and b come from, and some programs leave it out. */
static bool is_seed(struct bytes written, const EC_GROUP *group)
{
    struct bytes own = {EC_GROUP_get0_seed(group), EC_GROUP_get_seed_len(group)};

    return written.size == 0 || own.size == 0 || bytes_compare(written, own) == 0;
}

/* Errors: QH_ECURVE if it is another curve, QH_ENOMEM. */
static enum qh_err compare(const struct written *written, const struct curve *curve)
{
    const EC_GROUP *group = curve_group(curve);
    SCOPED_BY(BN_CTX_free) BN_CTX *ctx = BN_CTX_new();
    SCOPED_BY(BN_free) BIGNUM *prime = BN_new();
    SCOPED_BY(BN_free) BIGNUM *a = BN_new();
    SCOPED_BY(BN_free) BIGNUM *b = BN_new();
    enum qh_err err = QH_ENOMEM;

    if (group != NULL && ctx != NULL && prime != NULL && a != NULL && b != NULL &&
        EC_GROUP_get_curve(group, prime, a, b, ctx) == 1) {
        bool same = is_number(written->prime, prime) && is_number(written->a, a) &&
                    is_number(written->b, b) &&
                    is_number(written->order, EC_GROUP_get0_order(group)) &&
                    is_number(written->cofactor, EC_GROUP_get0_cofactor(group)) &&
                    is_seed(written->seed, group) && is_generator(written->generator, group, ctx);

        err = same ? QH_OK : QH_ECURVE;
    }
    ERR_clear_error(); /* an invalid point leaves an error */
    return err;
}

static enum qh_err find_written(struct bytes ec_params, const struct curve **ret_curve)
{
    struct written written;
    enum qh_err err = QH_ECURVE;

    if (!read_written(ec_params, &written)) {
        return QH_ECURVE;
    }
    for (size_t i = 0; err == QH_ECURVE && i < CURVES; i++) {
        if (curves[i].type == CKK_EC && curves[i].size == written.prime.size) {
            err = compare(&written, &curves[i]);
        }
        if (err == QH_OK) {
            *ret_curve = &curves[i];
        }
    }
    return err;
}

/* ---- */

static bool is_written(struct bytes ec_params)
{
    return ec_params.size > 0 && ec_params.base[0] == DER_SEQUENCE;
}

QH_RESULT curve_find(CK_KEY_TYPE type, struct bytes ec_params, const struct curve **ret_curve)
{
    if (type == CKK_EC && is_written(ec_params)) {
        return find_written(ec_params, ret_curve);
    }
    for (size_t i = 0; i < CURVES; i++) {
        for (size_t j = 0; j < CURVE_NAMES_MAX && curves[i].names[j].size > 0; j++) {
            if (curves[i].type == type && bytes_compare(curves[i].names[j], ec_params) == 0) {
                *ret_curve = &curves[i];
                return QH_OK;
            }
        }
    }
    return QH_ECURVE;
}

struct bytes curve_params(const struct curve *curve, struct bytes ec_params)
{
    return is_written(ec_params) ? curve->names[0] : ec_params;
}

bool curve_is_quick(CK_KEY_TYPE type, struct bytes ec_params)
{
    const struct curve *curve;

    return !is_written(ec_params) && curve_find(type, ec_params, &curve) == QH_OK &&
           (curve->nid == NID_X9_62_prime256v1 || curve->nid == NID_ED25519 ||
            curve->nid == NID_X25519);
}

/* ---- groups for OpenSSL ---- */

const EC_GROUP *curve_group(const struct curve *curve)
{
    static _Atomic(EC_GROUP *) kept[CURVES];
    _Atomic(EC_GROUP *) *place = &kept[curve - curves];
    EC_GROUP *group = atomic_load(place), *first = NULL;

    if (group != NULL) {
        return group;
    }
    group = EC_GROUP_new_by_curve_name_ex(library_context(), NULL, curve->nid);
    if (group == NULL) {
        ERR_clear_error();
    } else if (!atomic_compare_exchange_strong(place, &first, group)) {
        EC_GROUP_free(group); /* another thread was faster */
        group = first;
    }
    return group;
}
