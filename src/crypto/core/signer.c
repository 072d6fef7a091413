/* Makes and verifies the signatures of people. */
#include "crypto/core/signer.h"

#include <openssl/ec.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <string.h>

#define RSA_BITS_MIN 2048
#define RSA_BITS_MAX 8192
#define DER_SIZE_MAX 2048u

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

/* Owns: EVP_PKEY_free(). */
static QH_RESULT open_public(struct bytes der, EVP_PKEY **ret_key, struct kind *ret_kind)
{
    const unsigned char *at = der.base;
    EVP_PKEY *key = der.size > 0 ? d2i_PUBKEY(NULL, &at, (long)der.size) : NULL;
    enum qh_err err = QH_EMALFORMED;

    if (key != NULL && at == der.base + der.size) {
        err = key_kind(key, ret_kind);
    }
    if (err != QH_OK) {
        EVP_PKEY_free(key);
        return err;
    }
    *ret_key = key;
    return QH_OK;
}

QH_RESULT signer_mechanism(struct bytes public_key, CK_MECHANISM_TYPE *ret_mechanism)
{
    struct kind kind;
    EVP_PKEY *key;
    enum qh_err err = open_public(public_key, &key, &kind);

    if (err == QH_OK) {
        *ret_mechanism = kind.mechanism;
        EVP_PKEY_free(key);
    }
    return err;
}

/* ---- ECDSA: r || s and DER ---- */

/* Returns the size of the DER, or 0 if memory runs out or the signature has the wrong size. */
static size_t der_of_halves(struct bytes signature, size_t half, uint8_t ret_der[DER_SIZE_MAX])
{
    ECDSA_SIG *both = ECDSA_SIG_new();
    BIGNUM *r = NULL, *s = NULL;
    unsigned char *at = ret_der;
    int size = 0;

    if (both != NULL && signature.size == 2 * half) {
        r = BN_bin2bn(signature.base, (int)half, NULL);
        s = BN_bin2bn(signature.base + half, (int)half, NULL);
    }
    if (r != NULL && s != NULL && ECDSA_SIG_set0(both, r, s) == 1) {
        size = i2d_ECDSA_SIG(both, &at);
    } else {
        BN_free(r);
        BN_free(s);
    }
    ECDSA_SIG_free(both);
    return size > 0 ? (size_t)size : 0;
}

static bool halves_of_der(struct bytes der, size_t half, uint8_t *ret_signature)
{
    const unsigned char *at = der.base;
    ECDSA_SIG *both = d2i_ECDSA_SIG(NULL, &at, (long)der.size);
    bool fits = both != NULL &&
                BN_bn2binpad(ECDSA_SIG_get0_r(both), ret_signature, (int)half) >= 0 &&
                BN_bn2binpad(ECDSA_SIG_get0_s(both), ret_signature + half, (int)half) >= 0;

    ECDSA_SIG_free(both);
    return fits;
}

/* ---- signatures ---- */

static QH_RESULT verify(EVP_PKEY *key, const struct kind *kind, struct bytes text,
                        struct bytes signature)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool right;

    if (context == NULL) {
        return QH_ENOMEM;
    }
    right = EVP_DigestVerifyInit(context, NULL, kind->hash, NULL, key) == 1 &&
            EVP_DigestVerify(context, signature.base, signature.size, text.base, text.size) == 1;
    EVP_MD_CTX_free(context);
    return right ? QH_OK : QH_ESIGNATURE;
}

QH_RESULT signer_verify(struct bytes public_key, struct bytes text, struct bytes signature)
{
    uint8_t der[DER_SIZE_MAX];
    struct kind kind;
    EVP_PKEY *key;
    enum qh_err err = open_public(public_key, &key, &kind);

    if (err != QH_OK) {
        return err;
    }
    if (signature.size == 0 || signature.size > SIGNER_SIGNATURE_SIZE_MAX) {
        err = QH_ESIGNATURE;
    } else if (kind.half > 0) {
        signature = (struct bytes){der, der_of_halves(signature, kind.half, der)};
        err = signature.size > 0 ? QH_OK : QH_ESIGNATURE;
    }
    if (err == QH_OK) {
        err = verify(key, &kind, text, signature);
    }
    EVP_PKEY_free(key);
    return err;
}

/* Owns: EVP_PKEY_free(). */
static QH_RESULT open_private(const struct secret *pkcs8, EVP_PKEY **ret_key, struct kind *ret_kind)
{
    const unsigned char *at = secret_view(pkcs8);
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &at, (long)secret_size(pkcs8));
    enum qh_err err = key != NULL ? key_kind(key, ret_kind) : QH_EMALFORMED;

    if (err != QH_OK) {
        EVP_PKEY_free(key);
        return err;
    }
    *ret_key = key;
    return QH_OK;
}

static QH_RESULT sign(EVP_PKEY *key, const struct kind *kind, struct bytes text,
                      uint8_t ret_signature[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    uint8_t made[DER_SIZE_MAX];
    size_t size = sizeof made;
    bool done;

    if (context == NULL) {
        return QH_ENOMEM;
    }
    done = EVP_DigestSignInit(context, NULL, kind->hash, NULL, key) == 1 &&
           EVP_DigestSign(context, made, &size, text.base, text.size) == 1;
    EVP_MD_CTX_free(context);
    if (done && kind->half > 0) {
        done = halves_of_der((struct bytes){made, size}, kind->half, ret_signature);
        size = 2 * kind->half;
    } else if (done && size <= SIGNER_SIGNATURE_SIZE_MAX) {
        memcpy(ret_signature, made, size);
    }
    if (!done || size > SIGNER_SIGNATURE_SIZE_MAX) {
        return QH_ESYSTEM;
    }
    *ret_size = size;
    return QH_OK;
}

QH_RESULT signer_sign(const struct secret *private_key, struct bytes text,
                      uint8_t ret_signature[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size)
{
    struct kind kind;
    EVP_PKEY *key;
    enum qh_err err = open_private(private_key, &key, &kind);

    if (err == QH_OK) {
        err = sign(key, &kind, text, ret_signature, ret_size);
        EVP_PKEY_free(key);
    }
    return err;
}

QH_RESULT signer_public(const struct secret *private_key, struct buffer *ret_public_key)
{
    unsigned char *made = NULL;
    struct kind kind;
    EVP_PKEY *key;
    int size;
    enum qh_err err = open_private(private_key, &key, &kind);

    if (err != QH_OK) {
        return err;
    }
    size = i2d_PUBKEY(key, &made);
    err = size > 0 ? buffer_copy((struct bytes){made, (size_t)size}, ret_public_key) : QH_ENOMEM;
    OPENSSL_free(made);
    EVP_PKEY_free(key);
    return err;
}
