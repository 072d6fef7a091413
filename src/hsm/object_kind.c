/* Recognizes keys that not every partition accepts, or that not every build knows. */
#include "hsm/object.h"

#include "base/cryptoki_former.h"
#include "crypto/key/material.h"
#include "crypto/key/pq_set.h"
#include "hsm/formats.h"
#include "hsm/lifecycle.h"

/* Was this curve in the first release? The table has the names in records of keys. */
static bool is_released_curve(struct bytes ec_params)
{
    static const struct {
        size_t size;
        uint8_t name[10];
    } curves[] = {
        {10, {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07}}, /* P-256 */
        {7, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22}},                    /* P-384 */
        {7, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x23}},                    /* P-521 */
        {7, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x0a}},                    /* secp256k1 */
    };

    for (unsigned i = 0; i < sizeof curves / sizeof curves[0]; i++) {
        if (bytes_compare(ec_params, (struct bytes){curves[i].name, curves[i].size}) == 0) {
            return true;
        }
    }
    return false;
}

bool object_is_weak(const struct object *object)
{
    const struct attribute *modulus;

    if (object->key_type == CKK_DES3) {
        return true;
    }
    if (object->key_type != CKK_RSA || object->object_class != CKO_PRIVATE_KEY) {
        return false;
    }
    modulus = object_attribute(object, CKA_MODULUS);
    return modulus != NULL && material_bits(modulus->value) < KEY_RSA_BITS_MIN;
}

static bool is_released_type(CK_KEY_TYPE type)
{
    return type != CKK_DES3 && type != CKK_SHA3_224_HMAC && type != CKK_SHA3_256_HMAC &&
           type != CKK_SHA3_384_HMAC && type != CKK_SHA3_512_HMAC;
}

unsigned object_format(const struct object *object)
{
    const struct attribute *params =
        object->key_type == CKK_EC ? object_attribute(object, CKA_EC_PARAMS) : NULL;
    bool released = is_released_type(object->key_type) && !object_is_weak(object) &&
                    (params == NULL || is_released_curve(params->value));

    if (object_attribute(object, CKA_QUADHSM_FORMER_LABEL) != NULL) {
        return formats_version(FEATURE_FORMER_LABELS);
    }
    if (object_flag(object, CKA_QUADHSM_PENDING)) {
        return formats_version(FEATURE_PENDING_VERSIONS);
    }
    if (object_attribute(object, CKA_QUADHSM_FOLDER) != NULL) {
        return formats_version(FEATURE_RIGHTS);
    }
    if (object_purpose(object) != PURPOSE_NONE) {
        return formats_version(FEATURE_FIXED_KEYS);
    }
    if (lifecycle_is_used(object)) {
        return formats_version(FEATURE_LIFECYCLE);
    }
    if (pq_set_is_type(object->key_type)) {
        return formats_version(FEATURE_POST_QUANTUM_KEYS);
    }
    if (object_flag(object, CKA_QUADHSM_APPROVAL)) {
        /* An older node would use the key without an approval. */
        return formats_version(FEATURE_APPROVALS);
    }
    return released ? 1 : formats_version(FEATURE_MORE_KEY_KINDS);
}
