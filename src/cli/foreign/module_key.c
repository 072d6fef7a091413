/* Gets keys out of another module, either wrapped for the cluster or, if the module allows it, by
 * reading them. See module.h.
 *
 * Wrapping uses CKM_RSA_AES_KEY_WRAP if the module has it. SoftHSM 2.6 has only its two steps,
 * which give the same bytes: an AES key that is made in the token and wrapped with RSA-OAEP,
 * followed by the key wrapped with that AES key (RFC 5649). Neither way of wrapping exposes a key
 * to this process. */
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "cli/foreign/module.h"
#include "crypto/key/key.h"
#include "crypto/key/material.h"

#define CARRIER_SIZE 32u /* bytes of the AES key */
#define NO_WRAPPING "the other token cannot wrap keys so that the cluster can unwrap them"

static bool can_wrap(const struct source *source, CK_MECHANISM_TYPE type)
{
    CK_MECHANISM_INFO info = {.flags = 0};

    return source->module->C_GetMechanismInfo(source->slot, type, &info) == CKR_OK &&
           (info.flags & CKF_WRAP) != 0;
}

static bool can_wrap_in_parts(const struct source *source)
{
    return can_wrap(source, CKM_RSA_PKCS_OAEP) &&
           (can_wrap(source, CKM_AES_KEY_WRAP_KWP) || can_wrap(source, CKM_AES_KEY_WRAP_PAD));
}

static enum qh_err refused(CK_RV rv, char *ret_why)
{
    switch (rv) {
    case CKR_KEY_UNEXTRACTABLE:
        (void)snprintf(ret_why, SOURCE_WHY_ROOM, "not extractable there");
        return QH_EUNEXTRACTABLE;
    case CKR_KEY_NOT_WRAPPABLE:
        (void)snprintf(ret_why, SOURCE_WHY_ROOM,
                       "the other token wraps no keys of this type, or only by a trusted key");
        return QH_ENOTWRAPPABLE;
    case CKR_FUNCTION_REJECTED:
        (void)snprintf(ret_why, SOURCE_WHY_ROOM,
                       "rejected there: if exports need approvals, use `quadhsm key export`");
        return QH_EMECHANISM;
    case CKR_HOST_MEMORY:
        return QH_ENOMEM;
    default:
        (void)snprintf(ret_why, SOURCE_WHY_ROOM, "the other module does not wrap it: CK_RV 0x%lx",
                       rv);
        return QH_EMECHANISM;
    }
}

/* ---- preparing ---- */

static CK_RV create_public(struct source *source, struct bytes modulus, struct bytes exponent)
{
    CK_OBJECT_CLASS object_class = CKO_PUBLIC_KEY;
    CK_KEY_TYPE key_type = CKK_RSA;
    CK_BBOOL yes = CK_TRUE;
    CK_BBOOL no = CK_FALSE;
    CK_ATTRIBUTE template[] = {
        {CKA_CLASS, &object_class, sizeof(object_class)},
        {CKA_KEY_TYPE, &key_type, sizeof(key_type)},
        {CKA_TOKEN, &no, sizeof(no)},
        {CKA_PRIVATE, &no, sizeof(no)},
        {CKA_WRAP, &yes, sizeof(yes)},
        {CKA_ENCRYPT, &yes, sizeof(yes)},
        {CKA_MODULUS, (void *)(uintptr_t)modulus.base, modulus.size},
        {CKA_PUBLIC_EXPONENT, (void *)(uintptr_t)exponent.base, exponent.size},
    };

    return source->module->C_CreateObject(
        source->session, template, sizeof(template) / sizeof(template[0]), &source->wrapping);
}

/* Query the size, then wrap @key. The result is @before followed by the wrapped key. */
static CK_RV wrap_behind(const struct source *source, CK_MECHANISM *mechanism,
                         CK_OBJECT_HANDLE wrapping, CK_OBJECT_HANDLE key, struct bytes before,
                         struct buffer *ret_bytes)
{
    CK_ULONG size = 0;
    uint8_t *bytes;
    CK_RV rv = source->module->C_WrapKey(source->session, mechanism, wrapping, key, NULL, &size);

    if (rv != CKR_OK) {
        return rv;
    }
    if (size > WRAPPED_SIZE_MAX) {
        return CKR_KEY_SIZE_RANGE;
    }
    bytes = malloc(before.size + size);
    if (bytes == NULL) {
        return CKR_HOST_MEMORY;
    }
    if (before.size > 0) {
        memcpy(bytes, before.base, before.size);
    }
    rv = source->module->C_WrapKey(source->session, mechanism, wrapping, key, bytes + before.size,
                                   &size);
    if (rv != CKR_OK) {
        free(bytes);
        return rv;
    }
    *ret_bytes = (struct buffer){bytes, before.size + size};
    return CKR_OK;
}

/* Wrap for the public key. @type is CKM_RSA_PKCS_OAEP or CKM_RSA_AES_KEY_WRAP. Every module
 * supports OAEP with SHA-1, and SHA-1 is safe in this use. */
static CK_RV wrap_by_rsa(const struct source *source, CK_MECHANISM_TYPE type,
                         CK_OBJECT_HANDLE object, struct buffer *ret_bytes)
{
    CK_RSA_PKCS_OAEP_PARAMS oaep = {
        .hashAlg = CKM_SHA_1, .mgf = CKG_MGF1_SHA1, .source = CKZ_DATA_SPECIFIED};
    CK_RSA_AES_KEY_WRAP_PARAMS both = {8u * CARRIER_SIZE, &oaep};
    CK_MECHANISM mechanism = type == CKM_RSA_PKCS_OAEP ? (CK_MECHANISM){type, &oaep, sizeof(oaep)}
                                                       : (CK_MECHANISM){type, &both, sizeof(both)};

    return wrap_behind(source, &mechanism, source->wrapping, object, (struct bytes){NULL, 0},
                       ret_bytes);
}

static CK_RV prepare_carrier(struct source *source)
{
    CK_MECHANISM mechanism = {.mechanism = CKM_AES_KEY_GEN};
    CK_ULONG size = CARRIER_SIZE;
    CK_BBOOL yes = CK_TRUE;
    CK_BBOOL no = CK_FALSE;
    CK_ATTRIBUTE template[] = {
        {CKA_TOKEN, &no, sizeof(no)},         {CKA_PRIVATE, &yes, sizeof(yes)},
        {CKA_SENSITIVE, &yes, sizeof(yes)},   {CKA_EXTRACTABLE, &yes, sizeof(yes)},
        {CKA_WRAP, &yes, sizeof(yes)},        {CKA_UNWRAP, &no, sizeof(no)},
        {CKA_VALUE_LEN, &size, sizeof(size)},
    };
    CK_RV rv =
        source->module->C_GenerateKey(source->session, &mechanism, template,
                                      sizeof(template) / sizeof(template[0]), &source->carrier);

    return rv == CKR_OK
               ? wrap_by_rsa(source, CKM_RSA_PKCS_OAEP, source->carrier, &source->carrier_wrapped)
               : rv;
}

QH_RESULT source_prepare(struct source *source, struct bytes modulus, struct bytes exponent,
                         char ret_why[SOURCE_WHY_ROOM])
{
    bool whole = can_wrap(source, CKM_RSA_AES_KEY_WRAP);
    bool parts = can_wrap_in_parts(source);
    CK_RV rv;

    ret_why[0] = '\0';
    if (!whole && !parts) {
        (void)snprintf(ret_why, SOURCE_WHY_ROOM, NO_WRAPPING);
        return QH_EMECHANISM;
    }
    rv = create_public(source, modulus, exponent);
    if (rv == CKR_OK && parts && prepare_carrier(source) != CKR_OK && !whole) {
        rv = CKR_FUNCTION_FAILED;
    }
    return rv == CKR_OK ? QH_OK : refused(rv, ret_why);
}

/* ---- wrapping ---- */

static CK_RV wrap_parts(const struct source *source, CK_OBJECT_HANDLE object,
                        struct buffer *ret_bytes)
{
    struct bytes carrier = buffer_bytes(source->carrier_wrapped);
    CK_MECHANISM mechanism = {.mechanism = can_wrap(source, CKM_AES_KEY_WRAP_KWP)
                                               ? CKM_AES_KEY_WRAP_KWP
                                               : CKM_AES_KEY_WRAP_PAD};

    return wrap_behind(source, &mechanism, source->carrier, object, carrier, ret_bytes);
}

/* SoftHSM 2.6 pads a key with zeroes to a multiple of 8 bytes before wrapping it with AES. The DER
 * of a private key shows where it ends, but a secret key has no such marker. */
static bool gets_padded(const struct source *source, CK_OBJECT_HANDLE object)
{
    CK_ULONG size = source_number(source, object, CKA_VALUE_LEN, 0); /* 0 if unknown */

    return source_number(source, object, CKA_CLASS, CKO_PRIVATE_KEY) == CKO_SECRET_KEY &&
           (size == 0 || size % 8 != 0);
}

QH_RESULT source_wrap(const struct source *source, CK_OBJECT_HANDLE object,
                      struct source_wrapped *ret_wrapped, char ret_why[SOURCE_WHY_ROOM])
{
    CK_MECHANISM_TYPE type = CKM_RSA_AES_KEY_WRAP;
    struct buffer bytes = {0};
    CK_RV rv = CKR_MECHANISM_INVALID;

    ret_why[0] = '\0';
    if (source->wrapping == CK_INVALID_HANDLE) {
        return refused(rv, ret_why);
    }
    if (source->carrier_wrapped.base != NULL && gets_padded(source, object)) {
        type = CKM_RSA_PKCS_OAEP;
        rv = wrap_by_rsa(source, type, object, &bytes);
    } else if (source->carrier_wrapped.base != NULL) {
        rv = wrap_parts(source, object, &bytes);
    } else {
        rv = wrap_by_rsa(source, type, object, &bytes);
    }
    if (rv != CKR_OK) {
        return refused(rv, ret_why);
    }
    *ret_wrapped = (struct source_wrapped){bytes, type, CKM_SHA_1};
    return QH_OK;
}

static bool is_softhsm_2_6(const struct source *source)
{
    CK_INFO info = {.flags = 0};

    return source->module->C_GetInfo(&info) == CKR_OK &&
           memcmp(info.manufacturerID, "SoftHSM ", 8) == 0 && info.libraryVersion.major == 2 &&
           info.libraryVersion.minor <= 6;
}

/* A trial would be an export, which the other token may record or need an approval for. The
 * wrapping key is never trusted, and SoftHSM wraps no Edwards keys up to version 2.6. */
bool source_will_not_wrap(const struct source *source, CK_OBJECT_HANDLE object,
                          char ret_why[SOURCE_WHY_ROOM])
{
    if (!can_wrap(source, CKM_RSA_AES_KEY_WRAP) && !can_wrap_in_parts(source)) {
        (void)snprintf(ret_why, SOURCE_WHY_ROOM, NO_WRAPPING);
        return true;
    }
    if (source_flag(source, object, CKA_WRAP_WITH_TRUSTED, false) ||
        (source_number(source, object, CKA_KEY_TYPE, CKK_RSA) == CKK_EC_EDWARDS &&
         is_softhsm_2_6(source))) {
        (void)refused(CKR_KEY_NOT_WRAPPABLE, ret_why);
        return true;
    }
    return false;
}

/* ---- reading ---- */

static enum qh_err read_rsa(const struct source *source, CK_OBJECT_HANDLE object,
                            struct secret **ret_material)
{
    static const CK_ATTRIBUTE_TYPE types[MATERIAL_RSA_PARTS] = {
        CKA_MODULUS, CKA_PUBLIC_EXPONENT, CKA_PRIVATE_EXPONENT, CKA_PRIME_1,
        CKA_PRIME_2, CKA_EXPONENT_1,      CKA_EXPONENT_2,       CKA_COEFFICIENT};
    struct secret *parts[MATERIAL_RSA_PARTS] = {NULL};
    struct bytes list[MATERIAL_RSA_PARTS] = {{NULL, 0}};
    struct key_public public = {.block = NULL};
    enum qh_err err = QH_OK;

    for (unsigned i = 0; i < MATERIAL_RSA_PARTS && err == QH_OK; i++) {
        err = source_read(source, object, types[i], &parts[i]);
        list[i] = cli_span(parts[i]);
    }
    if (err == QH_OK) {
        struct key_rsa_parts numbers = material_unlist_rsa(list);

        err = key_import_rsa_private(&numbers, ret_material, &public);
    }
    free(public.block);
    for (unsigned i = 0; i < MATERIAL_RSA_PARTS; i++) {
        secret_free(parts[i]);
    }
    return err;
}

static enum qh_err read_curve(const struct source *source, CK_OBJECT_HANDLE object,
                              CK_KEY_TYPE key_type, struct secret **ret_material)
{
    SECRET_SCOPED struct secret *params = NULL;
    SECRET_SCOPED struct secret *value = NULL;
    struct key_public public = {.block = NULL};
    enum qh_err err = source_read(source, object, CKA_EC_PARAMS, &params);

    if (err == QH_OK) {
        err = source_read(source, object, CKA_VALUE, &value);
    }
    if (err == QH_OK) {
        err = key_import_ec_private(key_type, cli_span(params), cli_span(value), ret_material,
                                    &public);
    }
    free(public.block);
    return err;
}

QH_RESULT source_material(const struct source *source, CK_OBJECT_HANDLE object,
                          CK_OBJECT_CLASS object_class, CK_KEY_TYPE key_type,
                          struct secret **ret_material)
{
    struct secret *value = NULL;
    enum qh_err err;

    if (object_class == CKO_PRIVATE_KEY && key_type == CKK_RSA) {
        err = read_rsa(source, object, ret_material);
    } else if (object_class == CKO_PRIVATE_KEY) {
        err = read_curve(source, object, key_type, ret_material);
    } else {
        err = source_read(source, object, CKA_VALUE, &value);
        if (err == QH_OK && value == NULL) {
            err = QH_EKEYSIZE;
        } else if (err == QH_OK) {
            *ret_material = value;
        }
    }
    return err == QH_ENOTFOUND ? QH_EPERM : err;
}
