/* Builds keys from the components in PKCS#11 templates or from PKCS#8, and splits them again. */

#include "crypto/core/der.h"
#include "crypto/key/key.h"
#include "crypto/key/material.h"
#include "crypto/key/pq.h"
#include "crypto/key/pq_set.h"

#define PADDING_MAX 7u /* bytes */

QH_RESULT key_import_rsa_private(const struct key_rsa_parts *parts, struct secret **ret_private,
                                 struct key_public *ret_public)
{
    struct material material = {.type = CKK_RSA, .rsa = *parts};
    SECRET_SCOPED struct secret *room = NULL;
    struct bytes list[MATERIAL_RSA_PARTS];
    size_t missing = 0;
    enum qh_err err = material_check_rsa(parts);

    if (err != QH_OK) {
        return err;
    }
    material_list_rsa(parts, list);
    for (size_t i = 3; i < MATERIAL_RSA_PARTS; i++) {
        missing += der_trim(list[i]).size == 0; /* files write a missing component as zero */
    }
    if (parts->d.size == 0 || (missing != 0 && missing != MATERIAL_RSA_PARTS - 3)) {
        return QH_EATTRVALUE;
    }
    if (missing != 0) {
        err = secret_new(MATERIAL_RSA_PARTS * MATERIAL_RSA_SIZE_MAX, &room);
        if (err == QH_OK) {
            err = key_rsa_complete(&material.rsa, secret_bytes(room));
        }
    } else {
        err = key_rsa_check(parts);
    }
    if (err != QH_OK) {
        return err;
    }
    return material_write_pair(&material, (struct bytes){NULL, 0}, ret_private, ret_public);
}

QH_RESULT key_import_ec_private(CK_KEY_TYPE type, struct bytes ec_params, struct bytes value,
                                struct secret **ret_private, struct key_public *ret_public)
{
    struct material material = {.type = type, .value = value};
    uint8_t point[CURVE_POINT_SIZE_MAX];
    enum qh_err err = curve_find(type, ec_params, &material.curve);

    if (err == QH_OK) {
        err = material_check_value(material.curve, value);
    }
    if (err == QH_OK) {
        err = material_derive_point(material.curve, value, point);
    }
    if (err != QH_OK) {
        return err;
    }
    material.point = (struct bytes){point, material.curve->point_size};
    return material_write_pair(&material, curve_params(material.curve, ec_params), ret_private,
                               ret_public);
}

QH_RESULT key_import_rsa_public(struct bytes n, struct bytes e, struct key_public *ret_public)
{
    struct material material = {.type = CKK_RSA, .rsa = {.n = n, .e = e}};
    enum qh_err err = material_check_rsa(&material.rsa);

    if (err != QH_OK) {
        return err;
    }
    return material_write_public(&material, (struct bytes){NULL, 0}, ret_public);
}

QH_RESULT key_import_ec_public(CK_KEY_TYPE type, struct bytes ec_params, struct bytes ec_point,
                               struct key_public *ret_public)
{
    struct material material = {.type = type};
    uint8_t point[CURVE_POINT_SIZE_MAX];
    struct bytes raw;
    enum qh_err err = curve_find(type, ec_params, &material.curve);

    if (err != QH_OK) {
        return err;
    }
    raw = material_unwrap_point(material.curve, ec_point);
    err = raw.size > 0 ? material_check_point(material.curve, raw, point) : QH_EATTRVALUE;
    if (err != QH_OK) {
        return err;
    }
    material.point = (struct bytes){point, material.curve->point_size};
    return material_write_public(&material, curve_params(material.curve, ec_params), ret_public);
}

QH_RESULT key_private_parts(CK_KEY_TYPE type, struct bytes material, struct key_rsa_parts *ret_rsa,
                            struct bytes *ret_ec_value, struct secret **ret_block)
{
    SECRET_SCOPED struct secret *block = NULL;
    struct material parsed;
    enum qh_err err;

    if (type != CKK_RSA && !curve_is_type(type)) {
        return QH_EKEYTYPE;
    }
    if (material.size == 0 || material.size > SECRET_SIZE_MAX) {
        return QH_EMALFORMED;
    }
    err = secret_from(material.base, material.size, &block);
    if (err == QH_OK) {
        err = material_parse_private(type, (struct bytes){secret_view(block), secret_size(block)},
                                     &parsed);
    }
    if (err == QH_OK) {
        *ret_rsa = parsed.rsa;
        *ret_ec_value = type == CKK_EC ? der_trim(parsed.value) : parsed.value;
    }
    return scoped_give(err, &block, ret_block);
}

/* SoftHSM 2.6 pads a private key with zeroes to a multiple of eight bytes before it wraps the key
 * with CKM_AES_KEY_WRAP_PAD, which adds its own padding. */
static struct bytes without_padding(struct bytes pkcs8)
{
    struct bytes_reader reader;
    uint8_t bits = 0;

    bytes_reader_init(&reader, pkcs8.base, pkcs8.size);
    (void)der_read(&reader, DER_SEQUENCE);
    if (reader.failed || reader.left > PADDING_MAX) {
        return pkcs8;
    }
    for (size_t i = 0; i < reader.left; i++) {
        bits |= reader.next[i];
    }
    return bits == 0 ? (struct bytes){pkcs8.base, pkcs8.size - reader.left} : pkcs8;
}

/* The key is checked as if its components came one by one, and is encoded again, so that nothing of
 * the foreign encoding remains. */
QH_RESULT key_import_pkcs8(CK_KEY_TYPE type, struct bytes pkcs8, struct secret **ret_private,
                           struct key_public *ret_public)
{
    struct material material;
    enum qh_err err;

    if (pq_set_is_type(type)) {
        return key_pq_import_pkcs8(type, without_padding(pkcs8), ret_private, ret_public);
    }
    err = material_parse_private(type, without_padding(pkcs8), &material);
    if (err != QH_OK) {
        return err;
    }
    if (type == CKK_RSA) {
        return key_import_rsa_private(&material.rsa, ret_private, ret_public);
    }
    return key_import_ec_private(type, material.curve->names[0], material.value, ret_private,
                                 ret_public);
}
