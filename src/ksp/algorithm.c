/* The table of algorithms. */
#include "ksp/algorithm.h"

#include "client/quadhsm.h"
#include "crypto/key/curve.h"
#include "crypto/key/parts.h"
#include "ksp/utf16.h"

#define RSA_BITS_STEP 64u

#define ECDSA(bits)                                                                         \
    {                                                                                       \
        .name = u"ECDSA_P" #bits, .group = u"ECDSA", .curve_name = u"nistP" #bits,          \
        .curve = "P-" #bits, .lengths = {bits, bits, 0, bits},                              \
        .interface_class = CNG_SIGNATURE_INTERFACE, .operations = CNG_SIGNATURE_OPERATION,  \
        .usages = CNG_ALLOW_SIGNING_FLAG, .public_magic = CNG_ECDSA_PUBLIC_P##bits##_MAGIC, \
        .private_magic = CNG_ECDSA_PRIVATE_P##bits##_MAGIC                                  \
    }

const struct algorithm algorithm_table[ALGORITHM_COUNT] = {
    {
        .name = u"RSA",
        .group = u"RSA",
        .lengths = {KEY_RSA_BITS_MIN, KEY_RSA_BITS_MAX, RSA_BITS_STEP, KEY_RSA_BITS_MIN},
        .interface_class = CNG_ASYMMETRIC_ENCRYPTION_INTERFACE,
        .operations = CNG_ASYMMETRIC_ENCRYPTION_OPERATION | CNG_SIGNATURE_OPERATION,
        .usages = CNG_ALLOW_DECRYPT_FLAG | CNG_ALLOW_SIGNING_FLAG,
        .public_magic = CNG_RSAPUBLIC_MAGIC,
        .private_magic = CNG_RSAPRIVATE_MAGIC,
    },
    ECDSA(256),
    ECDSA(384),
    ECDSA(521),
};

const struct algorithm *algorithm_by_name(const uint16_t *name)
{
    for (size_t i = 0; i < ALGORITHM_COUNT; i++) {
        if (utf16_equal(name, algorithm_table[i].name) ||
            utf16_equal(name, algorithm_table[i].group)) {
            return &algorithm_table[i];
        }
    }
    return NULL;
}

const struct algorithm *algorithm_by_curve_name(const uint16_t *curve_name)
{
    for (size_t i = 1; i < ALGORITHM_COUNT; i++) {
        if (utf16_equal(curve_name, algorithm_table[i].curve_name)) {
            return &algorithm_table[i];
        }
    }
    return NULL;
}

const struct algorithm *algorithm_by_params(struct bytes ec_params)
{
    const struct curve *curve;

    if (ec_params.size == 0) {
        return &algorithm_table[0];
    }
    if (curve_find(CKK_EC, ec_params, &curve) != QH_OK) {
        return NULL;
    }
    for (size_t i = 1; i < ALGORITHM_COUNT; i++) {
        struct quadhsm_attribute oid = quadhsm_curve(algorithm_table[i].curve);

        if (bytes_compare(curve->names[0], (struct bytes){oid.value, oid.size}) == 0) {
            return &algorithm_table[i];
        }
    }
    return NULL;
}
