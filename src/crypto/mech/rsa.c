/* RSA: PKCS#1 v1.5, PSS, OAEP and raw.
 *
 * OpenSSL 3.0 has no implicit rejection (that is 3.2's), and its check of the v1.5 padding puts
 * an entry in the error queue only when it fails. So v1.5 decrypts without padding, and
 * rejection.c removes the padding or selects a substitute. */
#include <openssl/core_names.h>
#include <openssl/params.h>
#include <openssl/rsa.h>
#include <sodium.h>
#include <string.h>

#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/check.h"
#include "crypto/mech/mech_private.h"
#include "crypto/mech/rejection.h"
#include "crypto/mech/rsa_plan.h"

#define PARAMS_MAX 6u

static OSSL_PARAM text_param(const char *name, const char *text)
{
    /* OpenSSL only reads the text, but its parameter is not const. */
    return OSSL_PARAM_construct_utf8_string(name, (char *)(uintptr_t)text, 0);
}

/* The names of parameters are the same for signatures and for encryption. */
static enum qh_err init_context(EVP_PKEY_CTX *ctx, const struct mech_rsa_plan *plan)
{
    int salt_size = (int)plan->id.size;
    OSSL_PARAM params[PARAMS_MAX];
    size_t count = 0;
    int status = 0;

    if (plan->hash != NULL) {
        params[count++] = text_param(OSSL_SIGNATURE_PARAM_DIGEST, plan->hash->name);
    }
    params[count++] = text_param(OSSL_PKEY_PARAM_PAD_MODE, plan->padding);
    if (plan->mgf != NULL) {
        params[count++] = text_param(OSSL_PKEY_PARAM_MGF1_DIGEST, plan->mgf->name);
    }
    if (plan->id.type == CKM_RSA_PKCS_PSS) {
        params[count++] = OSSL_PARAM_construct_int(OSSL_SIGNATURE_PARAM_PSS_SALTLEN, &salt_size);
    }
    params[count] = OSSL_PARAM_construct_end();
    switch (plan->id.use) {
    case KEY_SIGN:
        status = EVP_PKEY_sign_init_ex(ctx, params);
        break;
    case KEY_VERIFY:
        status = EVP_PKEY_verify_init_ex(ctx, params);
        break;
    case KEY_ENCRYPT:
        status = EVP_PKEY_encrypt_init_ex(ctx, params);
        break;
    case KEY_DECRYPT:
        status = EVP_PKEY_decrypt_init_ex(ctx, params);
        break;
    case KEY_DERIVE:
    case KEY_UNUSED:
        break;
    }
    return status == 1 ? QH_OK : material_error(QH_ESYSTEM);
}

static enum qh_err set_label(EVP_PKEY_CTX *ctx, struct bytes label)
{
    OSSL_PARAM params[2];

    params[0] = OSSL_PARAM_construct_octet_string(OSSL_ASYM_CIPHER_PARAM_OAEP_LABEL,
                                                  (void *)(uintptr_t)label.base, label.size);
    params[1] = OSSL_PARAM_construct_end();
    return EVP_PKEY_CTX_set_params(ctx, params) == 1 ? QH_OK : material_error(QH_ESYSTEM);
}

static enum qh_err take_context(const struct mech_call *call, const struct mech_rsa_plan *plan,
                                EVP_PKEY_CTX **ret_ctx)
{
    struct key_op *op = key_op_find(call->key, &plan->id);
    enum qh_err err = QH_OK;

    if (op == NULL) {
        op = key_op_make(call->key, &plan->id);
        op->pkey = EVP_PKEY_CTX_new_from_pkey(library_context(), call->key->pkey, NULL);
        err = op->pkey == NULL ? material_error(QH_ENOMEM) : init_context(op->pkey, plan);
    }
    if (err == QH_OK && plan->id.type == CKM_RSA_PKCS_OAEP && plan->id.size > 0) {
        err = set_label(op->pkey, call->params->label);
    }
    if (err != QH_OK) {
        key_op_drop(op);
        return err;
    }
    *ret_ctx = op->pkey;
    return QH_OK;
}

/* OpenSSL signs an empty message with PKCS#1 v1.5, but never verifies one. For that case, this file
 * writes the padding (RFC 8017, 9.2) and uses raw RSA. */
static bool is_empty_pkcs1(const struct mech_call *call)
{
    return call->info->type == CKM_RSA_PKCS && call->data.size == 0 && call->use != KEY_ENCRYPT &&
           call->use != KEY_DECRYPT;
}

static struct mech_call as_raw(const struct mech_call *call, uint8_t room[MATERIAL_RSA_SIZE_MAX])
{
    static const struct mech_params params = {.type = CKM_RSA_X_509};
    struct mech_call raw = *call;

    memset(room, 0xff, call->key->size);
    room[0] = 0;
    room[1] = 1;
    room[call->key->size - 1] = 0;
    raw.params = &params;
    raw.info = mech_find(CKM_RSA_X_509);
    raw.data = (struct bytes){room, call->key->size};
    return raw;
}

static enum qh_err verify_sized(const struct mech_call *call, struct bytes signature);

static enum qh_err check_once(const struct mech_call *call, const uint8_t *result)
{
    struct mech_call verifying = *call;

    verifying.use = KEY_VERIFY;
    return call->use == KEY_SIGN
               ? verify_sized(&verifying, (struct bytes){result, call->key->size})
               : mech_check_root(call->key->pkey, result, call->data.base, call->key->size);
}

/* Check a signature or a raw decryption, and wipe it if it is wrong. OpenSSL checks each result,
 * but returns its second attempt unchecked, which is wrong as well if the key is bad. The first
 * results of an open key show this, so the later ones cost nothing more. */
static enum qh_err check_result(const struct mech_call *call, uint8_t *result)
{
    struct key *key = call->key;
    enum qh_err err = key->checked < MECH_CHECK_ROUNDS ? check_once(call, result) : QH_OK;

    /* OpenSSL also calls a signature wrong if it lacks memory for a moment. */
    if (err == QH_ESIGNATURE) {
        key->checked = 0;
        err = check_once(call, result);
    }
    if (err == QH_OK) {
        key->checked += key->checked < MECH_CHECK_ROUNDS;
        return QH_OK;
    }
    sodium_memzero(result, key->size);
    return err == QH_ESIGNATURE ? mech_check_blame(key->pkey) : err;
}

/* Sign or encrypt. The result is as long as the modulus. */
static enum qh_err make_sized(const struct mech_call *call, uint8_t *out, size_t room,
                              size_t *ret_size)
{
    uint8_t padded[MATERIAL_RSA_SIZE_MAX];
    size_t size = call->key->size;
    struct mech_rsa_plan plan;
    EVP_PKEY_CTX *ctx;
    struct bytes data;
    int status;
    enum qh_err err = mech_rsa_plan(call, &plan);

    if (err == QH_OK) {
        err = mech_rsa_check_size(call, &plan);
    }
    if (err == QH_OK && room < size) {
        err = QH_EROOM;
    }
    if (err == QH_OK) {
        err = take_context(call, &plan, &ctx);
    }
    if (err != QH_OK) {
        return err;
    }
    data = mech_rsa_pad_raw(call, &plan, padded);
    status = call->use == KEY_SIGN ? EVP_PKEY_sign(ctx, out, &size, data.base, data.size)
                                   : EVP_PKEY_encrypt(ctx, out, &size, data.base, data.size);
    if (plan.id.type == CKM_RSA_X_509) {
        sodium_memzero(padded, sizeof padded);
    }
    if (status != 1) {
        /* Raw RSA fails if the input is not below the modulus. */
        return material_error(plan.id.type == CKM_RSA_X_509 ? QH_EDATA : QH_ESYSTEM);
    }
    err = call->use == KEY_SIGN ? check_result(call, out) : QH_OK;
    if (err == QH_OK) {
        *ret_size = size;
    }
    return err;
}

/* The substitute's MAC shares a cache entry with the decryption context, so that neither evicts the
 * other. */
enum qh_err mech_rsa_substitute(const struct mech_call *call, uint8_t *ret_substitute)
{
    struct mech_rsa_plan plan;
    EVP_PKEY_CTX *ctx;
    enum qh_err err = mech_rsa_plan(call, &plan);

    if (err == QH_OK) {
        err = take_context(call, &plan, &ctx);
    }
    return err == QH_OK
               ? mech_rejection_make(call, key_op_find(call->key, &plan.id), ret_substitute)
               : err;
}

size_t mech_rsa_unpad_or(uint8_t *room, size_t size, bool may_be_empty)
{
    uint8_t *message = room + size, *substitute = message + size;

    return mech_pkcs1_unpad_or(room, (uint32_t)size, substitute,
                               mech_rejection_size(substitute, size), may_be_empty, message);
}

/* The message is in *ret_room, at an offset of the modulus' size. */
static enum qh_err open_pkcs1(const struct mech_call *call, bool may_be_empty,
                              struct secret **ret_room, size_t *ret_size)
{
    SECRET_SCOPED struct secret *room = NULL;
    size_t size = call->key->size;
    struct mech_rsa_plan plan;
    EVP_PKEY_CTX *ctx;
    enum qh_err err = mech_rsa_plan(call, &plan);

    if (err == QH_OK && call->data.size != size) {
        err = QH_ECIPHERTEXTSIZE;
    }
    if (err == QH_OK) {
        err = secret_new(3 * size, &room);
    }
    if (err == QH_OK) {
        err = mech_rsa_substitute(call, secret_bytes(room) + 2 * size);
    }
    if (err == QH_OK) {
        err = take_context(call, &plan, &ctx);
    }
    if (err != QH_OK) {
        return err;
    }
    if (EVP_PKEY_decrypt(ctx, secret_bytes(room), &size, call->data.base, call->data.size) != 1) {
        return material_error(QH_ECIPHERTEXT);
    }
    err = check_result(call, secret_bytes(room));
    if (err != QH_OK) {
        return err;
    }
    *ret_size = mech_rsa_unpad_or(secret_bytes(room), size, may_be_empty);
    return scoped_give(QH_OK, &room, ret_room);
}

enum qh_err mech_rsa_decrypt_or(const struct mech_call *call, struct secret **ret_message)
{
    SECRET_SCOPED struct secret *room = NULL;
    size_t size;
    enum qh_err err = open_pkcs1(call, !call->params->legacy_rejection, &room, &size);

    if (err != QH_OK) {
        return err;
    }
    /* A substitute can also be empty, so this error does not reveal the padding. */
    return size == 0 ? QH_ECIPHERTEXT
                     : secret_from(secret_view(room) + call->key->size, size, ret_message);
}

static enum qh_err decrypt_pkcs1(const struct mech_call *call, uint8_t *out, size_t room,
                                 size_t *ret_size)
{
    SECRET_SCOPED struct secret *opened = NULL;
    size_t size;
    enum qh_err err = open_pkcs1(call, true, &opened, &size);

    if (err != QH_OK || size > room) {
        return err != QH_OK ? err : QH_EROOM;
    }
    if (size > 0) {
        memcpy(out, secret_view(opened) + call->key->size, size);
    }
    *ret_size = size;
    return QH_OK;
}

static enum qh_err decrypt(const struct mech_call *call, uint8_t *out, size_t room,
                           size_t *ret_size)
{
    uint8_t plain[MATERIAL_RSA_SIZE_MAX];
    size_t size = sizeof plain;
    struct mech_rsa_plan plan;
    EVP_PKEY_CTX *ctx;
    enum qh_err err = mech_rsa_plan(call, &plan);

    if (err == QH_OK && call->data.size != call->key->size) {
        err = QH_ECIPHERTEXTSIZE;
    }
    if (err == QH_OK) {
        err = take_context(call, &plan, &ctx);
    }
    if (err != QH_OK) {
        return err;
    }
    if (EVP_PKEY_decrypt(ctx, plain, &size, call->data.base, call->data.size) != 1) {
        err = material_error(QH_ECIPHERTEXT);
    } else if (size > room) {
        err = QH_EROOM;
    } else if (plan.id.type == CKM_RSA_X_509) { /* a wrong result never has OAEP's padding */
        err = check_result(call, plain);
    }
    if (err == QH_OK) {
        memcpy(out, plain, size);
        *ret_size = size;
    }
    sodium_memzero(plain, sizeof plain);
    return err;
}

static enum qh_err make(const struct mech_call *call, uint8_t *out, size_t room, size_t *ret_size)
{
    if (call->use == KEY_DECRYPT) {
        return call->info->type == CKM_RSA_PKCS ? decrypt_pkcs1(call, out, room, ret_size)
                                                : decrypt(call, out, room, ret_size);
    }
    /* Legacy keys only decrypt and verify. */
    if (call->key->bits < KEY_RSA_BITS_MIN) {
        return QH_EKEYSIZE;
    }
    if (is_empty_pkcs1(call)) {
        uint8_t padded[MATERIAL_RSA_SIZE_MAX];
        struct mech_call raw = as_raw(call, padded);

        return make_sized(&raw, out, room, ret_size);
    }
    return make_sized(call, out, room, ret_size);
}

static enum qh_err verify_sized(const struct mech_call *call, struct bytes signature)
{
    uint8_t padded[MATERIAL_RSA_SIZE_MAX];
    struct mech_rsa_plan plan;
    EVP_PKEY_CTX *ctx;
    struct bytes data;
    enum qh_err err = mech_rsa_plan(call, &plan);

    if (err == QH_OK) {
        err = mech_rsa_check_size(call, &plan);
    }
    if (err == QH_OK && signature.size != call->key->size) {
        err = QH_ESIGNATURESIZE;
    }
    if (err == QH_OK) {
        err = take_context(call, &plan, &ctx);
    }
    if (err != QH_OK) {
        return err;
    }
    data = mech_rsa_pad_raw(call, &plan, padded);
    if (EVP_PKEY_verify(ctx, signature.base, signature.size, data.base, data.size) != 1) {
        return material_error(QH_ESIGNATURE);
    }
    return QH_OK;
}

static enum qh_err verify(const struct mech_call *call, struct bytes signature)
{
    uint8_t padded[MATERIAL_RSA_SIZE_MAX];
    struct mech_call raw;

    if (!is_empty_pkcs1(call)) {
        return verify_sized(call, signature);
    }
    raw = as_raw(call, padded);
    return verify_sized(&raw, signature);
}

const struct mech_family mech_rsa = {.make = make, .verify = verify};
