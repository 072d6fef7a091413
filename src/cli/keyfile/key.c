/* Converts one key of a file to the form that the cluster accepts, and tests the key. See
 * keyfile.h. */
#include <openssl/core_names.h>
#include <stdio.h>
#include <string.h>

#include "base/explain.h"
#include "cli/keyfile/keyfile_private.h"
#include "client/api/parameter_set.h"
#include "crypto/key/key.h"
#include "crypto/key/material.h"
#include "crypto/key/pq.h"
#include "crypto/mech/mech.h"

/* Return the parameter set, or NULL if @pkey is not a post-quantum key. */
static const struct pq_set *set_of(const EVP_PKEY *pkey)
{
    const char *name = EVP_PKEY_get0_type_name(pkey);

    return name != NULL ? parameter_set_named(name) : NULL;
}

/* Return the PKCS#11 key type, or CK_UNAVAILABLE_INFORMATION for an unsupported key. */
static CK_KEY_TYPE type_of(const EVP_PKEY *pkey)
{
    const struct pq_set *set = set_of(pkey);

    if (set != NULL) {
        return set->type;
    }
    switch (EVP_PKEY_get_base_id(pkey)) {
    case EVP_PKEY_RSA:
        return CKK_RSA;
    case EVP_PKEY_EC:
        return CKK_EC;
    case EVP_PKEY_ED25519:
    case EVP_PKEY_ED448:
        return CKK_EC_EDWARDS;
    case EVP_PKEY_X25519:
    case EVP_PKEY_X448:
        return CKK_EC_MONTGOMERY;
    default:
        return CK_UNAVAILABLE_INFORMATION;
    }
}

/* Returns NULL if the key does not have this number. Owns: BN_clear_free(). */
static BIGNUM *number_of(const EVP_PKEY *pkey, const char *name)
{
    BIGNUM *number = NULL;

    if (EVP_PKEY_get_bn_param(pkey, name, &number) != 1 || BN_is_zero(number)) {
        BN_clear_free(number);
        return NULL;
    }
    return number;
}

static int bits_of(const EVP_PKEY *pkey, const char *name)
{
    SCOPED_BY(BN_clear_free) BIGNUM *number = number_of(pkey, name);

    return number != NULL ? BN_num_bits(number) : 0;
}

/* Is 2^(e*d) = 2 (mod n)? */
static bool exponents_fit(const EVP_PKEY *pkey)
{
    SCOPED_BY(BN_free) BIGNUM *n = number_of(pkey, OSSL_PKEY_PARAM_RSA_N);
    SCOPED_BY(BN_free) BIGNUM *e = number_of(pkey, OSSL_PKEY_PARAM_RSA_E);
    SCOPED_BY(BN_clear_free) BIGNUM *d = number_of(pkey, OSSL_PKEY_PARAM_RSA_D);
    SCOPED_BY(BN_free) BIGNUM *sealed = BN_new();
    SCOPED_BY(BN_free) BIGNUM *opened = BN_new();
    SCOPED_BY(BN_CTX_free) BN_CTX *ctx = BN_CTX_secure_new();

    return n != NULL && e != NULL && d != NULL && sealed != NULL && opened != NULL && ctx != NULL &&
           BN_is_odd(n) && BN_mod_exp_mont_word(sealed, 2, e, n, ctx, NULL) == 1 &&
           BN_mod_exp_mont_consttime(opened, sealed, d, n, ctx, NULL) == 1 && BN_is_word(opened, 2);
}

/* Some correct RSA keys are refused for their form. If a file has only n, e and d, and they fit,
 * then the import has failed to split n into two primes. */
static enum qh_err explain_rsa(const struct keyfile_reading *reading, const EVP_PKEY *pkey)
{
    int exponent_bits = bits_of(pkey, OSSL_PKEY_PARAM_RSA_E);

    if (exponent_bits > 8 * (int)MATERIAL_EXPONENT_SIZE_MAX) {
        return keyfile_say(reading, QH_EKEYTYPE,
                           "its public exponent has %d bits, and at most %u are supported; make a "
                           "new key with the exponent 65537",
                           exponent_bits, 8 * MATERIAL_EXPONENT_SIZE_MAX);
    }
    if (bits_of(pkey, OSSL_PKEY_PARAM_RSA_FACTOR3) > 0 ||
        (exponent_bits > 1 && bits_of(pkey, OSSL_PKEY_PARAM_RSA_FACTOR1) == 0 &&
         exponents_fit(pkey))) {
        return keyfile_say(reading, QH_EKEYTYPE, KEYFILE_MORE_PRIMES);
    }
    return keyfile_say(reading, QH_EMALFORMED, KEYFILE_WRONG_NUMBERS);
}

static enum qh_err explain(const struct keyfile_reading *reading, enum qh_err err,
                           const EVP_PKEY *pkey)
{
    const char *name = EVP_PKEY_get0_type_name(pkey);

    switch ((int)err) {
    case QH_EKEYSIZE:
        return keyfile_say(
            reading, err,
            "it is an RSA key of %d bits, and RSA keys have 2048 to 8192 bits, or at "
            "least 1024 to decrypt existing data",
            EVP_PKEY_get_bits(pkey));
    case QH_ECURVE:
        return keyfile_say(reading, err,
                           KEYFILE_CURVES
                           "; a curve that is written out must have exactly their numbers");
    case QH_EKEYTYPE:
        return keyfile_say(reading, err, KEYFILE_OTHER_TYPE, name != NULL ? name : "unknown");
    case QH_EMALFORMED:
    case QH_EATTRVALUE:
        return type_of(pkey) == CKK_RSA
                   ? explain_rsa(reading, pkey)
                   : keyfile_say(reading, QH_EMALFORMED, KEYFILE_WRONG_NUMBERS);
    default:
        return err;
    }
}

/* The cluster accepts EC keys only with a named curve and an uncompressed point. */
static bool normalise(EVP_PKEY *pkey, CK_KEY_TYPE type)
{
    return type != CKK_EC ||
           (EVP_PKEY_set_utf8_string_param(pkey, OSSL_PKEY_PARAM_EC_ENCODING,
                                           OSSL_PKEY_EC_ENCODING_GROUP) == 1 &&
            EVP_PKEY_set_utf8_string_param(pkey, OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT,
                                           OSSL_PKEY_EC_POINT_CONVERSION_FORMAT_UNCOMPRESSED) == 1);
}

static QH_RESULT take_public_value(EVP_PKEY *pkey, struct keyfile_key *key)
{
    const struct pq_set *set = set_of(pkey);
    uint8_t value[PQ_PUBLIC_SIZE_MAX];
    size_t size = sizeof(value);

    return EVP_PKEY_get_raw_public_key(pkey, value, &size) == 1
               ? key_pq_import_public(set->type, set->number, (struct bytes){value, size},
                                      &key->public)
               : QH_EMALFORMED;
}

static QH_RESULT take_public(EVP_PKEY *pkey, struct keyfile_key *key)
{
    struct material material;
    struct bytes params = {NULL, 0};
    SCOPED_BY(OPENSSL_free) uint8_t *spki = NULL;
    int size = i2d_PUBKEY(pkey, &spki);
    enum qh_err err = QH_EMALFORMED;

    if (size > 0) {
        err = material_parse_public(key->key_type, (struct bytes){spki, (size_t)size}, &material);
    }
    if (err == QH_OK) {
        params = key->key_type != CKK_RSA ? material.curve->names[0] : params;
        err = material_write_public(&material, params, &key->public);
    }
    return err;
}

/* Check the key's components, and compute any that an RSA key lacks. */
static QH_RESULT take_private(EVP_PKEY *pkey, struct keyfile_key *key)
{
    SCOPED_BY(PKCS8_PRIV_KEY_INFO_free) PKCS8_PRIV_KEY_INFO *info = EVP_PKEY2PKCS8(pkey);
    int size = info != NULL ? i2d_PKCS8_PRIV_KEY_INFO(info, NULL) : -1;
    SECRET_SCOPED struct secret *pkcs8 = NULL;
    enum qh_err err = size > 0 ? secret_new((size_t)size, &pkcs8) : QH_EKEYTYPE;

    if (err == QH_OK) {
        uint8_t *to = secret_bytes(pkcs8);

        err = i2d_PKCS8_PRIV_KEY_INFO(info, &to) == size ? QH_OK : QH_EMALFORMED;
    }
    return err == QH_OK
               ? key_import_pkcs8(key->key_type, keyfile_bytes(pkcs8), &key->material, &key->public)
               : err;
}

/* Sign and verify once, because a damaged key that still parses would make invalid signatures.
 * OpenSSL's own check takes seconds for the largest RSA keys, so it is used only for keys that are
 * too small to sign. */
static QH_RESULT try_rsa(const struct keyfile_key *key, struct key *private)
{
    static const uint8_t text[] = "tried";
    const struct mech_params params = {.type = CKM_SHA256_RSA_PKCS};
    uint8_t signature[MATERIAL_RSA_SIZE_MAX];
    struct bytes data = {text, sizeof(text)};
    KEY_SCOPED struct key *public = NULL;
    size_t size = 0;
    enum qh_err err = key_open(CKO_PUBLIC_KEY, key->key_type, key->public.spki, &public);

    if (err == QH_OK) {
        err = mech_sign(private, &params, data, signature, sizeof(signature), &size);
    }
    if (err == QH_OK) {
        err = mech_verify(public, &params, data, (struct bytes){signature, size});
    }
    return err == QH_ENOMEM || err == QH_OK || err == QH_EKEYSIZE ? err : QH_EMALFORMED;
}

/* Test the pair, because the public half in the file may also belong to another key. */
static QH_RESULT try_key(const struct keyfile_key *key, EVP_PKEY *pkey)
{
    KEY_SCOPED struct key *private = NULL;
    SCOPED_BY(EVP_PKEY_CTX_free) EVP_PKEY_CTX *ctx = NULL;
    enum qh_err err =
        key_open(CKO_PRIVATE_KEY, key->key_type, keyfile_bytes(key->material), &private);

    if (err != QH_OK) {
        return err;
    }
    if (key->key_type == CKK_RSA && key_bits(private) >= KEY_RSA_BITS_MIN) {
        return try_rsa(key, private);
    }
    ctx = EVP_PKEY_CTX_new_from_pkey(NULL, pkey, NULL);
    return ctx == NULL ? QH_ENOMEM : EVP_PKEY_pairwise_check(ctx) == 1 ? QH_OK : QH_EMALFORMED;
}

static QH_RESULT convert(EVP_PKEY *pkey, bool private, struct keyfile_key *key)
{
    enum qh_err err;

    if (key->key_type == CK_UNAVAILABLE_INFORMATION) {
        return QH_EKEYTYPE;
    }
    if (!normalise(pkey, key->key_type)) {
        return QH_ECURVE;
    }
    err = private                         ? take_private(pkey, key)
          : pq_set_is_type(key->key_type) ? take_public_value(pkey, key)
                                          : take_public(pkey, key);
    if (err == QH_OK) {
        err = key_id(key->public.spki, key->id);
    }
    return err == QH_OK && private ? try_key(key, pkey) : err;
}

static void release(struct keyfile_key *key)
{
    secret_free(key->material);
    free(key->public.block);
    *key = (struct keyfile_key){.key_type = CK_UNAVAILABLE_INFORMATION};
}

/* Return true if @file does not have @key yet. Files often have both halves of a key, or a key
 * twice. For a duplicate, @file keeps the private half. */
static bool is_new(struct keyfile *file, struct keyfile_key *key)
{
    for (unsigned i = 0; i < file->key_count; i++) {
        struct keyfile_key *other = &file->keys[i];
        struct keyfile_key kept = *other;

        if (memcmp(other->id, key->id, KEY_ID_SIZE) != 0) {
            continue;
        }
        if (other->material == NULL && key->material != NULL) {
            *other = *key;
            *key = kept;
        }
        return false;
    }
    return true;
}

QH_RESULT keyfile_add(struct keyfile_reading *reading, struct keyfile_key *key, const char *name)
{
    struct keyfile *file = reading->file;

    if (file->key_count == KEYFILE_KEYS_MAX) {
        release(key);
        return keyfile_say(
            reading, QH_ELIMIT, "%s",
            explain_text("a file may have at most %u keys; split it", KEYFILE_KEYS_MAX));
    }
    if (name != NULL) {
        (void)snprintf(key->name, sizeof(key->name), "%s", name);
    }
    file->keys[file->key_count++] = *key;
    return QH_OK;
}

QH_RESULT keyfile_take_key(struct keyfile_reading *reading, EVP_PKEY *pkey, bool private,
                           const char *name)
{
    struct keyfile_key key = {.object_class = private ? CKO_PRIVATE_KEY : CKO_PUBLIC_KEY,
                              .key_type = type_of(pkey)};
    enum qh_err err = convert(pkey, private, &key);

    if (err == QH_OK && is_new(reading->file, &key)) {
        return keyfile_add(reading, &key, name);
    }
    release(&key);
    return err == QH_OK ? QH_OK : explain(reading, err, pkey);
}
