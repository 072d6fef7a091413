/* ML-DSA and SLH-DSA. OpenSSL signs messages. For the variants that sign a hash, this file makes
 * the message that FIPS 204 (5.4) and FIPS 205 (10.2) describe. */
#include <openssl/params.h>
#include <string.h>

#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

/* Names of OpenSSL 3.5, which the headers of older versions do not have. */
#define PARAM_CONTEXT "context-string"
#define PARAM_ENCODING "message-encoding"
#define PARAM_DETERMINISTIC "deterministic"

#define OID_SIZE 11u /* bytes of a hash's OBJECT IDENTIFIER, with tag and length */
#define MESSAGE_SIZE_MAX (2 + MECH_CONTEXT_SIZE_MAX + OID_SIZE + KEY_HASH_SIZE_MAX)

/* The hash functions of variable length, which PKCS#11 has only in these mechanisms. */
static const struct xof {
    CK_MECHANISM_TYPE types[2];
    const char *name;
    uint8_t number;
    size_t size; /* bytes that are signed */
} xofs[] = {
    {{CKM_HASH_ML_DSA_SHAKE128, CKM_HASH_SLH_DSA_SHAKE128}, "SHAKE-128", 11, 32},
    {{CKM_HASH_ML_DSA_SHAKE256, CKM_HASH_SLH_DSA_SHAKE256}, "SHAKE-256", 12, 64},
};

static const struct xof *xof_of(CK_MECHANISM_TYPE type)
{
    for (size_t i = 0; i < sizeof xofs / sizeof xofs[0]; i++) {
        if (xofs[i].types[0] == type || xofs[i].types[1] == type) {
            return &xofs[i];
        }
    }
    return NULL;
}

static enum qh_err hash_xof(const struct xof *xof, struct bytes data, uint8_t *room)
{
    SCOPED_BY(EVP_MD_free) EVP_MD *md = EVP_MD_fetch(library_context(), xof->name, NULL);
    SCOPED_BY(EVP_MD_CTX_free) EVP_MD_CTX *ctx = EVP_MD_CTX_new();

    if (md == NULL || ctx == NULL || EVP_DigestInit_ex2(ctx, md, NULL) != 1 ||
        EVP_DigestUpdate(ctx, data.base, data.size) != 1 ||
        EVP_DigestFinalXOF(ctx, room, xof->size) != 1) {
        return material_error(QH_ENOMEM);
    }
    return QH_OK;
}

static bool signs_message(const struct mech_info *info)
{
    return info->type == CKM_ML_DSA || info->type == CKM_SLH_DSA;
}

/* Write the byte 1, the context's size, the context, the hash's OID and the hash. */
static enum qh_err write_hashed(const struct mech_call *call, uint8_t room[MESSAGE_SIZE_MAX],
                                size_t *ret_size)
{
    static const uint8_t oid[OID_SIZE] = {0x06, 0x09, 0x60, 0x86, 0x48, 0x01,
                                          0x65, 0x03, 0x04, 0x02, 0};
    const struct xof *xof = xof_of(call->info->type);
    CK_MECHANISM_TYPE hash =
        mech_hashes_first(call->info) ? call->info->digest : call->params->hash;
    const struct key_hash *fixed = key_hash_find(hash);
    uint8_t number = xof != NULL ? xof->number : fixed != NULL ? fixed->arc : 0;
    struct bytes context = call->params->context;
    size_t at = 2 + context.size;

    if (number == 0) {
        return QH_EPARAMETER;
    }
    if (xof == NULL && call->data.size != mech_digest_size(hash)) {
        return QH_EDATASIZE;
    }
    room[0] = 1;
    room[1] = (uint8_t)context.size;
    if (context.size > 0) {
        memcpy(room + 2, context.base, context.size);
    }
    memcpy(room + at, oid, OID_SIZE);
    room[at + OID_SIZE - 1] = number;
    at += OID_SIZE;
    if (xof != NULL) {
        *ret_size = at + xof->size;
        return hash_xof(xof, call->data, room + at);
    }
    memcpy(room + at, call->data.base, call->data.size);
    *ret_size = at + call->data.size;
    return QH_OK;
}

/* Make the context of one operation. *ret_message is the message that OpenSSL signs.
 * Owns: EVP_MD_CTX_free(*ctx), also after a failure. */
static enum qh_err begin(const struct mech_call *call, uint8_t room[MESSAGE_SIZE_MAX],
                         struct bytes *ret_message, EVP_MD_CTX **ctx)
{
    struct bytes context = call->params->context, message = call->data;
    int deterministic = call->params->hedge == CKH_DETERMINISTIC_REQUIRED, encoding = 0;
    OSSL_PARAM params[3];
    size_t count = 0;
    enum qh_err err;
    int status;

    if (context.size > MECH_CONTEXT_SIZE_MAX || call->params->hedge > CKH_DETERMINISTIC_REQUIRED) {
        return QH_EPARAMETER;
    }
    if (!signs_message(call->info)) {
        err = write_hashed(call, room, &message.size);
        if (err != QH_OK) {
            return err;
        }
        message.base = room;
        params[count++] = OSSL_PARAM_construct_int(PARAM_ENCODING, &encoding);
    } else if (context.size > 0) {
        params[count++] = OSSL_PARAM_construct_octet_string(
            PARAM_CONTEXT, (void *)(uintptr_t)context.base, context.size);
    }
    if (call->use == KEY_SIGN) {
        params[count++] = OSSL_PARAM_construct_int(PARAM_DETERMINISTIC, &deterministic);
    }
    params[count] = OSSL_PARAM_construct_end();
    *ctx = EVP_MD_CTX_new();
    if (*ctx == NULL) {
        return material_error(QH_ENOMEM);
    }
    status = call->use == KEY_SIGN ? EVP_DigestSignInit_ex(*ctx, NULL, NULL, library_context(),
                                                           NULL, call->key->pkey, params)
                                   : EVP_DigestVerifyInit_ex(*ctx, NULL, NULL, library_context(),
                                                             NULL, call->key->pkey, params);
    if (status != 1) {
        return material_error(QH_ESYSTEM);
    }
    *ret_message = message;
    return QH_OK;
}

static enum qh_err sign(const struct mech_call *call, uint8_t *out, size_t room, size_t *ret_size)
{
    uint8_t message_room[MESSAGE_SIZE_MAX];
    size_t size = call->key->set->output_size;
    struct bytes message;
    SCOPED_BY(EVP_MD_CTX_free) EVP_MD_CTX *ctx = NULL;
    enum qh_err err;

    if (room < size) {
        return QH_EROOM;
    }
    err = begin(call, message_room, &message, &ctx);
    if (err != QH_OK) {
        return err;
    }
    if (EVP_DigestSign(ctx, out, &size, message.base, message.size) != 1) {
        return material_error(QH_ESYSTEM);
    }
    *ret_size = size;
    return QH_OK;
}

static enum qh_err verify(const struct mech_call *call, struct bytes signature)
{
    uint8_t message_room[MESSAGE_SIZE_MAX];
    struct bytes message;
    SCOPED_BY(EVP_MD_CTX_free) EVP_MD_CTX *ctx = NULL;
    enum qh_err err;

    if (signature.size != call->key->set->output_size) {
        return QH_ESIGNATURESIZE;
    }
    err = begin(call, message_room, &message, &ctx);
    if (err != QH_OK) {
        return err;
    }
    if (EVP_DigestVerify(ctx, signature.base, signature.size, message.base, message.size) != 1) {
        return material_error(QH_ESIGNATURE);
    }
    return QH_OK;
}

bool mech_takes_context(CK_MECHANISM_TYPE type)
{
    const struct mech_info *info = mech_find(type);

    return info != NULL && (info->flags & CKF_SIGN) != 0 && mech_family_of(info) == &mech_pq;
}

const struct mech_family mech_pq = {.make = sign, .verify = verify};
