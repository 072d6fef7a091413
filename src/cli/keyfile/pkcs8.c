/* Reads PKCS#8, and decrypts what a passphrase protects. Decrypting and decoding are separate
 * steps, so that the passphrase is blamed only if the first one fails with a known cipher. See
 * keyfile.h. */
#include <openssl/pem.h>
#include <string.h>

#include "cli/keyfile/keyfile_private.h"
#include "config.h"
#include "crypto/core/der.h"
#include "crypto/core/pkcs8.h"
#include "crypto/core/scoped.h"

#define CIPHER_HEADER "DEK-Info: "

/* ---- in clear ---- */

/* PKCS#8 version 2 (RFC 5958) includes the public key, which OpenSSL 3.0 does not expect. Decode
 * the same key without it. */
static PKCS8_PRIV_KEY_INFO *decode_version_2(struct bytes der)
{
    static const uint8_t zero = 0;
    SECRET_SCOPED struct secret *room = NULL;
    struct bytes_reader outer, inner;
    struct bytes algorithm, key, version, written;
    struct der_writer writer;
    size_t mark;

    bytes_reader_init(&outer, der.base, der.size);
    der_enter(&outer, DER_SEQUENCE, &inner);
    version = der_read_uint(&inner);
    algorithm = der_read(&inner, DER_SEQUENCE);
    key = der_read(&inner, DER_OCTET_STRING);
    if (inner.failed || version.size != 1 || version.base[0] != 1 ||
        secret_new(der.size, &room) != QH_OK) {
        return NULL;
    }
    der_writer_init(&writer, secret_bytes(room), secret_size(room));
    mark = der_mark(&writer);
    der_write(&writer, DER_OCTET_STRING, key);
    der_write(&writer, DER_SEQUENCE, algorithm);
    der_write(&writer, DER_INTEGER, (struct bytes){&zero, 1});
    der_wrap(&writer, DER_SEQUENCE, mark);
    written = der_written(&writer);
    return writer.failed ? NULL : d2i_PKCS8_PRIV_KEY_INFO(NULL, &written.base, (long)written.size);
}

PKCS8_PRIV_KEY_INFO *keyfile_decode_pkcs8(struct bytes der)
{
    PKCS8_PRIV_KEY_INFO *info = decode_version_2(der);

    return info != NULL ? info : d2i_PKCS8_PRIV_KEY_INFO(NULL, &der.base, (long)der.size);
}

QH_RESULT keyfile_take_pkcs8(struct keyfile_reading *reading, const PKCS8_PRIV_KEY_INFO *info,
                             const char *name)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *pkey = pkcs8_open(info);
    uint8_t *der = NULL;
    enum qh_err err;
    int size;

    if (pkey != NULL) {
        return keyfile_take_key(reading, pkey, true, name);
    }
    size = i2d_PKCS8_PRIV_KEY_INFO(info, &der);
    if (size <= 0) {
        return keyfile_say(reading, QH_EMALFORMED, KEYFILE_DAMAGED);
    }
    err = keyfile_explain(reading, (struct bytes){der, (size_t)size});
    OPENSSL_clear_free(der, (size_t)size);
    return err;
}

/* ---- why decryption fails ---- */

static enum qh_err refuse_cipher(const struct keyfile_reading *reading, const char *name)
{
    const char *advice = PRIVATE_OPENSSL
                             ? "for RC2 or DES run this command on Debian, or "
                             : "for RC2 or DES install the package openssl-provider-legacy, or ";

    return keyfile_say(reading, QH_EUNSUPPORTED,
                       "it is encrypted with %s, which this OpenSSL cannot decrypt; %sexport it "
                       "again with AES-256-CBC and PBKDF2",
                       name, reading->old_ciphers ? "" : advice);
}

/* Setting up the cipher succeeds with any passphrase, unless an algorithm or a parameter is not
 * supported. OpenSSL 3.0 sets up GCM, but then cannot use it. */
static bool can_decrypt(const X509_ALGOR *scheme)
{
    SCOPED_BY(EVP_CIPHER_CTX_free) EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();

    return ctx != NULL &&
           EVP_PBE_CipherInit(scheme->algorithm, "x", 1, scheme->parameter, ctx, 0) == 1 &&
           (EVP_CIPHER_get_flags(EVP_CIPHER_CTX_get0_cipher(ctx)) & EVP_CIPH_FLAG_AEAD_CIPHER) == 0;
}

/* Name the parts of PBES2 (RFC 8018): cipher, key derivation, and the hash of PBKDF2. */
static enum qh_err refuse_pbes2(const struct keyfile_reading *reading, const PBE2PARAM *parts)
{
    char cipher[KEYFILE_OID_ROOM], derivation[KEYFILE_OID_ROOM], hash[KEYFILE_OID_ROOM] = "";
    char name[3 * KEYFILE_OID_ROOM + sizeof(" and , ")];
    PBKDF2PARAM *pbkdf2 =
        OBJ_obj2nid(parts->keyfunc->algorithm) == NID_id_pbkdf2
            ? ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBKDF2PARAM), parts->keyfunc->parameter)
            : NULL;

    keyfile_name_of(parts->encryption->algorithm, cipher);
    keyfile_name_of(parts->keyfunc->algorithm, derivation);
    if (pbkdf2 != NULL && pbkdf2->prf != NULL) {
        keyfile_name_of(pbkdf2->prf->algorithm, hash);
    }
    PBKDF2PARAM_free(pbkdf2);
    (void)snprintf(name, sizeof(name), "%s and %s%s%s", cipher, derivation,
                   hash[0] != '\0' ? ", " : "", hash);
    return refuse_cipher(reading, name);
}

QH_RESULT keyfile_check_scheme(const struct keyfile_reading *reading, const X509_ALGOR *scheme)
{
    char name[KEYFILE_OID_ROOM];
    PBE2PARAM *parts = NULL;
    enum qh_err err;

    if (can_decrypt(scheme)) {
        return QH_OK;
    }
    if (OBJ_obj2nid(scheme->algorithm) == NID_pbes2) {
        parts = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBE2PARAM), scheme->parameter);
    }
    keyfile_name_of(scheme->algorithm, name);
    err = parts != NULL ? refuse_pbes2(reading, parts) : refuse_cipher(reading, name);
    PBE2PARAM_free(parts);
    return err;
}

/* ---- encrypted PKCS#8 ---- */

/* One wrong passphrase in 256 gives valid padding, so only a result that is PKCS#8 counts. */
static PKCS8_PRIV_KEY_INFO *decrypt(const struct keyfile_reading *reading, const X509_SIG *sealed)
{
    const ASN1_OCTET_STRING *data;
    const X509_ALGOR *scheme;
    PKCS8_PRIV_KEY_INFO *info;
    uint8_t *der = NULL;
    int size = 0, passphrase_size;
    const char *passphrase = keyfile_current_passphrase(reading, &passphrase_size);

    X509_SIG_get0(sealed, &scheme, &data);
    if (PKCS12_pbe_crypt(scheme, passphrase, passphrase_size, ASN1_STRING_get0_data(data),
                         ASN1_STRING_length(data), &der, &size, 0) == NULL) {
        return NULL;
    }
    info = keyfile_decode_pkcs8((struct bytes){der, (size_t)size});
    OPENSSL_clear_free(der, (size_t)size);
    return info;
}

QH_RESULT keyfile_take_encrypted(struct keyfile_reading *reading, const X509_SIG *sealed,
                                 const char *name)
{
    SCOPED_BY(PKCS8_PRIV_KEY_INFO_free) PKCS8_PRIV_KEY_INFO *info = decrypt(reading, sealed);
    const X509_ALGOR *scheme;
    enum qh_err err = QH_OK;

    X509_SIG_get0(sealed, &scheme, NULL);
    if (info == NULL) {
        err = keyfile_check_scheme(reading, scheme);
    }
    if (info == NULL && err == QH_OK && !reading->asked && keyfile_passphrase(reading)) {
        info = decrypt(reading, sealed);
    }
    if (err == QH_OK) {
        err = info != NULL ? keyfile_take_pkcs8(reading, info, name)
                           : keyfile_wrong_passphrase(reading);
    }
    return err;
}

/* ---- encrypted traditional PEM ---- */

/* This is a pem_password_cb. */
static int on_ask(char *buffer, int room, int writing, void *context)
{
    struct keyfile_reading *reading = context;
    size_t size;

    (void)writing;
    if (!keyfile_passphrase(reading)) {
        return -1;
    }
    size = secret_size(reading->passphrase);
    if (room < 0 || size > (size_t)room) {
        return -1;
    }
    memcpy(buffer, secret_view(reading->passphrase), size);
    return (int)size;
}

/* @header is the text after CIPHER_HEADER. */
static QH_RESULT check_header(const struct keyfile_reading *reading, struct bytes header)
{
    char name[KEYFILE_OID_ROOM] = "";
    SCOPED_BY(EVP_CIPHER_free) EVP_CIPHER *cipher = NULL;

    for (size_t i = 0;
         i < header.size && i + 1 < sizeof(name) && header.base[i] != ',' && header.base[i] != '\n';
         i++) {
        name[i] = (char)header.base[i];
    }
    cipher = EVP_CIPHER_fetch(NULL, name, NULL);
    return cipher != NULL ? QH_OK : refuse_cipher(reading, name);
}

/* Every traditional key is one SEQUENCE that begins with its version. */
static bool is_traditional(struct bytes der)
{
    struct bytes_reader outer, inner;

    bytes_reader_init(&outer, der.base, der.size);
    der_enter(&outer, DER_SEQUENCE, &inner);
    (void)der_read_uint(&inner);
    return der_done(&outer) && !inner.failed;
}

QH_RESULT keyfile_decrypt_pem(struct keyfile_reading *reading, const char *label, struct bytes pem,
                              struct secret **ret_der)
{
    const uint8_t *at = memmem(pem.base, pem.size, CIPHER_HEADER, strlen(CIPHER_HEADER));
    uint8_t *der = NULL;
    long size = 0;
    SCOPED_BY(BIO_free) BIO *bio = NULL;
    enum qh_err err;

    if (at == NULL) {
        return QH_ENOTFOUND;
    }
    at += strlen(CIPHER_HEADER);
    err = check_header(reading, (struct bytes){at, (size_t)(pem.base + pem.size - at)});
    if (err != QH_OK) {
        return err;
    }
    bio = BIO_new_mem_buf(pem.base, (int)pem.size);
    if (bio != NULL &&
        PEM_bytes_read_bio_secmem(&der, &size, NULL, label, bio, on_ask, reading) == 1 &&
        is_traditional((struct bytes){der, (size_t)size})) {
        err = secret_from(der, (size_t)size, ret_der);
    } else {
        err = reading->asked ? keyfile_wrong_passphrase(reading)
                             : keyfile_say(reading, QH_EMALFORMED, KEYFILE_DAMAGED);
    }
    OPENSSL_secure_clear_free(der, (size_t)size);
    return err;
}
