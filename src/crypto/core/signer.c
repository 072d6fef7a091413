/* Makes and verifies the signatures of people. */
#include "crypto/core/signer.h"

#include <openssl/core_names.h>
#include <openssl/x509.h>
#include <string.h>

#include "crypto/core/der.h"
#include "crypto/core/keyless.h"
#include "crypto/core/pkcs8.h"
#include "crypto/core/scoped.h"

#define RSA_BITS_MIN 2048
#define RSA_BITS_MAX 8192

/* ---- keys ---- */

/* The signature parameters for one kind of key. */
struct kind {
    CK_MECHANISM_TYPE mechanism;
    const EVP_MD *hash; /* NULL: the mechanism hashes by itself */
    size_t half;        /* bytes of r and of s; 0: no ECDSA */
};

static QH_RESULT curve_kind(const EVP_PKEY *key, struct kind *ret_kind)
{
    static const struct {
        const char *name;
        size_t half;
    } curves[] = {{"prime256v1", 32}, {"secp384r1", 48}, {"secp521r1", 66}};
    char name[64] = "";

    (void)EVP_PKEY_get_group_name(key, name, sizeof name, NULL);
    for (unsigned i = 0; i < sizeof curves / sizeof curves[0]; i++) {
        if (strcmp(curves[i].name, name) == 0) {
            *ret_kind = (struct kind){CKM_ECDSA, EVP_sha256(), curves[i].half};
            return QH_OK;
        }
    }
    return QH_ECURVE;
}

static QH_RESULT key_kind(const EVP_PKEY *key, struct kind *ret_kind)
{
    if (EVP_PKEY_is_a(key, "ED25519")) {
        *ret_kind = (struct kind){CKM_EDDSA, NULL, 0};
        return QH_OK;
    }
    if (EVP_PKEY_is_a(key, "EC")) {
        return curve_kind(key, ret_kind);
    }
    if (!EVP_PKEY_is_a(key, "RSA")) {
        return QH_EKEYTYPE;
    }
    *ret_kind = (struct kind){CKM_SHA256_RSA_PKCS, EVP_sha256(), 0};
    return EVP_PKEY_get_bits(key) >= RSA_BITS_MIN && EVP_PKEY_get_bits(key) <= RSA_BITS_MAX
               ? QH_OK
               : QH_EKEYSIZE;
}

/* Owns: EVP_PKEY_free(*key), also after a failure. */
static QH_RESULT open_public(struct bytes der, EVP_PKEY **key, struct kind *ret_kind)
{
    const unsigned char *at = der.base;

    *key = der.size > 0 ? d2i_PUBKEY(NULL, &at, (long)der.size) : NULL;
    return *key != NULL && at == der.base + der.size ? key_kind(*key, ret_kind) : QH_EMALFORMED;
}

QH_RESULT signer_mechanism(struct bytes public_key, CK_MECHANISM_TYPE *ret_mechanism)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *key = NULL;
    struct kind kind;
    enum qh_err err = open_public(public_key, &key, &kind);

    if (err != QH_OK) {
        return err;
    }
    *ret_mechanism = kind.mechanism;
    return keyless_detect(key) ? QH_EMALFORMED : QH_OK;
}

bool signer_is_canonical(struct bytes public_key)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *key = NULL;
    SCOPED_BY(OPENSSL_free) unsigned char *der = NULL;
    struct kind kind;
    bool is_ready =
        open_public(public_key, &key, &kind) == QH_OK && !keyless_detect(key) &&
        (kind.half == 0 ||
         (EVP_PKEY_set_utf8_string_param(key, OSSL_PKEY_PARAM_EC_ENCODING, "named_curve") == 1 &&
          EVP_PKEY_set_utf8_string_param(key, OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT,
                                         "uncompressed") == 1));
    int size = is_ready ? i2d_PUBKEY(key, &der) : 0;

    return size > 0 && bytes_compare((struct bytes){der, (size_t)size}, public_key) == 0;
}

/* ---- signatures ---- */

static QH_RESULT verify(struct bytes public_key, struct bytes text, struct bytes signature,
                        bool jws)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *key = NULL;
    SCOPED_BY(EVP_MD_CTX_free) EVP_MD_CTX *context = EVP_MD_CTX_new();
    uint8_t der[DER_PAIR_ROOM];
    struct kind kind;
    enum qh_err err = open_public(public_key, &key, &kind);

    if (err != QH_OK) {
        return err;
    }
    if (signature.size == 0 || signature.size > SIGNER_SIGNATURE_SIZE_MAX ||
        (kind.half > 0 && signature.size != 2 * kind.half)) {
        return QH_ESIGNATURE;
    }
    if (context == NULL) {
        return QH_ENOMEM;
    }
    if (jws && kind.half > 32) {
        kind.hash = kind.half == 48 ? EVP_sha384() : EVP_sha512();
    }
    signature = kind.half > 0 ? der_from_pair(signature, der) : signature;
    if (EVP_DigestVerifyInit(context, NULL, kind.hash, NULL, key) != 1 ||
        EVP_DigestVerify(context, signature.base, signature.size, text.base, text.size) != 1) {
        return QH_ESIGNATURE;
    }
    return QH_OK;
}

QH_RESULT signer_verify(struct bytes public_key, struct bytes text, struct bytes signature)
{
    return verify(public_key, text, signature, false);
}

bool signer_verify_jws(struct bytes public_key, struct bytes text, struct bytes signature)
{
    return verify(public_key, text, signature, true) == QH_OK;
}

/* Owns: EVP_PKEY_free(*key), also after a failure. */
QH_RESULT signer_sign(const struct secret *private_key, struct bytes text,
                      uint8_t ret_signature[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *key = pkcs8_open_secret(private_key);
    SCOPED_BY(EVP_MD_CTX_free) EVP_MD_CTX *context = EVP_MD_CTX_new();
    uint8_t made[SIGNER_SIGNATURE_SIZE_MAX];
    size_t size = sizeof made;
    struct kind kind;
    enum qh_err err = key != NULL ? key_kind(key, &kind) : QH_EMALFORMED;

    if (err != QH_OK || context == NULL) {
        return err != QH_OK ? err : QH_ENOMEM;
    }
    if (EVP_DigestSignInit(context, NULL, kind.hash, NULL, key) != 1 ||
        EVP_DigestSign(context, made, &size, text.base, text.size) != 1) {
        return QH_ESYSTEM;
    }
    if (kind.half == 0) {
        memcpy(ret_signature, made, size);
    } else if (der_to_pair((struct bytes){made, size}, kind.half, ret_signature) != QH_OK) {
        return QH_ESYSTEM;
    }
    *ret_size = kind.half == 0 ? size : 2 * kind.half;
    return QH_OK;
}
