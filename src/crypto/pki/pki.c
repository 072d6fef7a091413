/* The cluster's certificate authority on OpenSSL. */
#include "crypto/pki/pki.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "crypto/core/keyless.h"
#include "crypto/core/pkcs8.h"
#include "crypto/core/scoped.h"
#include "crypto/core/signer.h"
#include "crypto/pki/parse.h"
#include "crypto/pki/pki_private.h"

#define PKI_SERIAL_SIZE 16u
#define PKI_RSA_BITS_MIN 2048
#define PKI_RSA_BITS_MAX 8192

/* The subject's common name is at most X.520's 64 characters, a client's prefix included. */
#define PKI_COMMON_NAME_MAX 64u

/* ---- names ---- */

bool pki_client_name_valid(const char *name)
{
    return text_is_name(name, CLIENT_NAME_LENGTH_MAX, "-._");
}

/* ---- keys ---- */

QH_RESULT pki_key_to_secret(EVP_PKEY *key, struct secret **ret_key)
{
    SCOPED_BY(PKCS8_PRIV_KEY_INFO_free) PKCS8_PRIV_KEY_INFO *info = EVP_PKEY2PKCS8(key);
    int size = info != NULL ? i2d_PKCS8_PRIV_KEY_INFO(info, NULL) : 0;
    enum qh_err err = size > 0 ? secret_new((size_t)size, ret_key) : QH_ESYSTEM;

    if (err == QH_OK) {
        unsigned char *next = secret_bytes(*ret_key);

        QH_ASSERT(i2d_PKCS8_PRIV_KEY_INFO(info, &next) == size);
    }
    return err;
}

static bool has_accepted_kind(EVP_PKEY *key)
{
    char group[32] = "";
    int is_explicit = 0; /* OpenSSL refuses a certificate that spells out its curve */

    switch (EVP_PKEY_get_base_id(key)) {
    case EVP_PKEY_EC:
        (void)EVP_PKEY_get_int_param(key, OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS,
                                     &is_explicit);
        return is_explicit == 0 && EVP_PKEY_get_group_name(key, group, sizeof group, NULL) == 1 &&
               (strcmp(group, SN_X9_62_prime256v1) == 0 || strcmp(group, SN_secp384r1) == 0);
    case EVP_PKEY_RSA:
        return EVP_PKEY_get_bits(key) >= PKI_RSA_BITS_MIN &&
               EVP_PKEY_get_bits(key) <= PKI_RSA_BITS_MAX;
    case EVP_PKEY_ED25519:
        return true;
    default:
        return false;
    }
}

bool pki_key_accepted(EVP_PKEY *key)
{
    return has_accepted_kind(key) && !keyless_detect(key);
}

const EVP_MD *pki_digest(EVP_PKEY *key)
{
    return EVP_PKEY_get_base_id(key) == EVP_PKEY_ED25519 ? NULL : EVP_sha256();
}

/* ---- certificates ---- */

static QH_RESULT to_der(const void *value, const ASN1_ITEM *type, struct buffer *ret_der)
{
    int size = ASN1_item_i2d(value, NULL, type);
    unsigned char *next;

    if (size <= 0 || (size_t)size > PKI_DER_SIZE_MAX) {
        return QH_ESYSTEM;
    }
    if (buffer_new((size_t)size, ret_der) != QH_OK) {
        return QH_ENOMEM;
    }
    next = ret_der->base;
    QH_ASSERT(ASN1_item_i2d(value, &next, type) == size);
    return QH_OK;
}

QH_RESULT pki_cert_to_der(X509 *cert, struct buffer *ret_der)
{
    return to_der(cert, ASN1_ITEM_rptr(X509), ret_der);
}

X509 *pki_cert_from_der(struct bytes der)
{
    const unsigned char *next = der.base;
    X509 *cert;

    if (der.size == 0 || der.size > PKI_DER_SIZE_MAX) {
        return NULL;
    }
    cert = d2i_X509(NULL, &next, (long)der.size);
    if (cert != NULL && next != der.base + der.size) {
        X509_free(cert);
        cert = NULL;
    }
    return cert;
}

bool pki_name_add(X509_NAME *name, const char *field, const char *text)
{
    return X509_NAME_add_entry_by_txt(name, field, MBSTRING_UTF8, (const unsigned char *)text, -1,
                                      -1, 0) == 1;
}

bool pki_extension_add(X509 *cert, X509 *issuer, int nid, const char *text)
{
    X509V3_CTX context;
    X509_EXTENSION *extension;
    bool added;

    X509V3_set_ctx(&context, issuer, cert, NULL, NULL, 0);
    X509V3_set_ctx_nodb(&context);
    extension = X509V3_EXT_conf_nid(NULL, &context, nid, text);
    added = extension != NULL && X509_add_ext(cert, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return added;
}

bool pki_serial_set(X509 *cert)
{
    uint8_t serial[PKI_SERIAL_SIZE];
    SCOPED_BY(BN_free) BIGNUM *number = NULL;

    randombytes_buf(serial, sizeof serial);
    serial[0] = (uint8_t)((serial[0] & 0x7f) | 0x40); /* positive, and of full length */
    number = BN_bin2bn(serial, sizeof serial, NULL);
    return number != NULL && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(cert)) != NULL;
}

static bool validity_set(X509 *cert, uint64_t now_unix_s, uint32_t days)
{
    time_t from = (time_t)now_unix_s - PKI_BACKDATED_S;
    time_t to = (time_t)now_unix_s + (time_t)days * 86400;

    return ASN1_TIME_set(X509_getm_notBefore(cert), from) != NULL &&
           ASN1_TIME_set(X509_getm_notAfter(cert), to) != NULL;
}

X509 *pki_cert_begin(EVP_PKEY *key, uint64_t now_unix_s, uint32_t days)
{
    X509 *cert = X509_new();

    if (cert != NULL && X509_set_version(cert, X509_VERSION_3) == 1 && pki_serial_set(cert) &&
        validity_set(cert, now_unix_s, days) && X509_set_pubkey(cert, key) == 1) {
        return cert;
    }
    X509_free(cert);
    return NULL;
}

/* ---- requests ---- */

static X509_REQ *request_make(EVP_PKEY *key, const char *common_name)
{
    X509_REQ *request = X509_REQ_new();

    if (request != NULL && X509_REQ_set_version(request, X509_REQ_VERSION_1) == 1 &&
        pki_name_add(X509_REQ_get_subject_name(request), "CN", common_name) &&
        X509_REQ_set_pubkey(request, key) == 1 &&
        X509_REQ_sign(request, key, pki_digest(key)) > 0) {
        return request;
    }
    X509_REQ_free(request);
    return NULL;
}

static bool common_name_valid(const char *name)
{
    return name[0] != '\0' && strnlen(name, PKI_COMMON_NAME_MAX + 1) <= PKI_COMMON_NAME_MAX;
}

QH_RESULT pki_request_for(const char *common_name, const struct secret *key, struct buffer *ret_csr)
{
    PKI_KEY_SCOPED EVP_PKEY *pair = pkcs8_open_secret(key);
    SCOPED_BY(X509_REQ_free) X509_REQ *request = NULL;

    if (pair == NULL) {
        return QH_EMALFORMED;
    }
    if (!common_name_valid(common_name)) {
        return QH_EINVAL;
    }
    request = request_make(pair, common_name);
    return request != NULL ? to_der(request, ASN1_ITEM_rptr(X509_REQ), ret_csr) : QH_ESYSTEM;
}

QH_RESULT pki_request_new(const char *common_name, struct secret **ret_key, struct buffer *ret_csr)
{
    PKI_KEY_SCOPED EVP_PKEY *key = EVP_EC_gen(SN_X9_62_prime256v1);
    SECRET_SCOPED struct secret *secret = NULL;
    enum qh_err err = key != NULL ? pki_key_to_secret(key, &secret) : QH_ESYSTEM;

    err = err == QH_OK ? pki_request_for(common_name, secret, ret_csr) : err;
    return scoped_give(err, &secret, ret_key);
}

/* Check the key's type first, because a huge key could make the signature check slow.
 * Errors: QH_EMALFORMED, QH_EKEYTYPE. Owns: X509_REQ_free(), also after an error. */
static QH_RESULT request_parse(struct bytes csr, X509_REQ **request)
{
    const unsigned char *next = csr.base;
    EVP_PKEY *key;

    if (csr.size == 0 || csr.size > PKI_DER_SIZE_MAX) {
        return QH_EMALFORMED;
    }
    *request = d2i_X509_REQ(NULL, &next, (long)csr.size);
    key = *request != NULL ? X509_REQ_get0_pubkey(*request) : NULL;
    if (key == NULL || next != csr.base + csr.size) {
        return QH_EMALFORMED;
    }
    if (!pki_key_accepted(key)) {
        return QH_EKEYTYPE;
    }
    return X509_REQ_verify(*request, key) == 1 ? QH_OK : QH_EMALFORMED;
}

/* ---- issuing ---- */

struct leaf {
    const char *common_name;
    const char *unit;     /* NULL: none */
    const char *usage;    /* extended key usage */
    const char *alt_name; /* NULL: none */
};

static bool leaf_fill(X509 *cert, X509 *issuer, EVP_PKEY *issuer_key, const struct leaf *leaf)
{
    X509_NAME *subject = X509_get_subject_name(cert);

    return (leaf->unit == NULL || pki_name_add(subject, "OU", leaf->unit)) &&
           pki_name_add(subject, "CN", leaf->common_name) &&
           X509_set_issuer_name(cert, X509_get_subject_name(issuer)) == 1 &&
           pki_extension_add(cert, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
           pki_extension_add(cert, issuer, NID_key_usage, "critical,digitalSignature") &&
           pki_extension_add(cert, issuer, NID_ext_key_usage, leaf->usage) &&
           pki_extension_add(cert, issuer, NID_subject_key_identifier, "hash") &&
           pki_extension_add(cert, issuer, NID_authority_key_identifier, "keyid:always") &&
           (leaf->alt_name == NULL ||
            pki_extension_add(cert, issuer, NID_subject_alt_name, leaf->alt_name)) &&
           X509_sign(cert, issuer_key, pki_digest(issuer_key)) > 0;
}

/* Limit the certificate's life to its issuer's, so that the holder fetches the renewed certificate
 * of the issuer in time. An issuer that has ended or is about to end sets no limit, because the new
 * certificate would be useless. */
static bool end_with(X509 *cert, const X509 *issuer, uint64_t now_unix_s)
{
    const ASN1_TIME *end = X509_get0_notAfter(issuer);
    time_t least = (time_t)now_unix_s + (time_t)PKI_OWN_AUTHORITY_DAYS_MIN * 86400;

    return ASN1_TIME_compare(X509_get0_notAfter(cert), end) <= 0 ||
           ASN1_TIME_cmp_time_t(end, least) < 0 || X509_set1_notAfter(cert, end) == 1;
}

static QH_RESULT leaf_issue(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                            const struct leaf *leaf, uint64_t now_unix_s, struct buffer *ret_cert)
{
    SCOPED_BY(X509_REQ_free) X509_REQ *request = NULL;
    PKI_CERT_SCOPED X509 *issuer = pki_cert_from_der(ca_cert);
    PKI_KEY_SCOPED EVP_PKEY *issuer_key = pkcs8_open_secret(ca_key);
    PKI_CERT_SCOPED X509 *cert = NULL;
    enum qh_err err = request_parse(csr, &request);

    if (err != QH_OK) {
        return err;
    }
    if (issuer == NULL || issuer_key == NULL || X509_check_private_key(issuer, issuer_key) != 1) {
        return QH_ESYSTEM;
    }
    cert = pki_cert_begin(X509_REQ_get0_pubkey(request), now_unix_s, PKI_LEAF_DAYS);
    if (cert == NULL || !end_with(cert, issuer, now_unix_s) ||
        !leaf_fill(cert, issuer, issuer_key, leaf)) {
        return QH_ESYSTEM;
    }
    return pki_cert_to_der(cert, ret_cert);
}

/* On the peer port, hsm nodes and witnesses act as both TLS server and client. */
static QH_RESULT issue_peer(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                            struct leaf *leaf, uint64_t now_unix_s, struct buffer *ret_cert)
{
    char alt_name[sizeof "DNS:" + NODE_NAME_LENGTH_MAX];

    if (!text_is_name(leaf->common_name, NODE_NAME_LENGTH_MAX, "-.")) {
        return QH_EINVAL;
    }
    (void)snprintf(alt_name, sizeof alt_name, "DNS:%s", leaf->common_name);
    leaf->usage = "serverAuth,clientAuth";
    leaf->alt_name = alt_name;
    return leaf_issue(ca_cert, ca_key, csr, leaf, now_unix_s, ret_cert);
}

QH_RESULT pki_issue_node(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                         const char *node_name, uint64_t now_unix_s, struct buffer *ret_cert)
{
    struct leaf leaf = {.common_name = node_name};

    return issue_peer(ca_cert, ca_key, csr, &leaf, now_unix_s, ret_cert);
}

QH_RESULT pki_issue_witness(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                            const char *node_name, uint64_t now_unix_s, struct buffer *ret_cert)
{
    struct leaf leaf = {.common_name = node_name, .unit = PKI_WITNESS_UNIT};

    return issue_peer(ca_cert, ca_key, csr, &leaf, now_unix_s, ret_cert);
}

QH_RESULT pki_issue_client(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                           const char *client_name, uint64_t now_unix_s, struct buffer *ret_cert)
{
    char common_name[sizeof PKI_CLIENT_PREFIX + CLIENT_NAME_LENGTH_MAX];
    struct leaf leaf = {.common_name = common_name, .usage = "clientAuth"};

    if (!pki_client_name_valid(client_name)) {
        return QH_EINVAL;
    }
    (void)snprintf(common_name, sizeof common_name, PKI_CLIENT_PREFIX "%s", client_name);
    return leaf_issue(ca_cert, ca_key, csr, &leaf, now_unix_s, ret_cert);
}

bool pki_cert_valid(struct bytes cert)
{
    PKI_CERT_SCOPED X509 *parsed = pki_cert_from_der(cert);

    return parsed != NULL;
}

/* Returns 0 if @time is invalid or before 1970. */
static uint64_t unix_s(const ASN1_TIME *time)
{
    ASN1_TIME *epoch = ASN1_TIME_set(NULL, 0);
    int days = 0, seconds = 0;
    bool known = epoch != NULL && ASN1_TIME_diff(&days, &seconds, epoch, time) == 1 && days >= 0 &&
                 seconds >= 0;

    ASN1_TIME_free(epoch);
    return known ? (uint64_t)days * 86400u + (uint64_t)seconds : 0;
}

QH_RESULT pki_cert_life(struct bytes cert, struct pki_life *ret_life)
{
    PKI_CERT_SCOPED X509 *parsed = pki_cert_from_der(cert);

    if (parsed == NULL) {
        return QH_EMALFORMED;
    }
    *ret_life =
        (struct pki_life){unix_s(X509_get0_notBefore(parsed)), unix_s(X509_get0_notAfter(parsed))};
    return QH_OK;
}

QH_RESULT pki_cert_pin(struct bytes cert, uint8_t ret_pin[FINGERPRINT_SIZE])
{
    PKI_CERT_SCOPED X509 *parsed = pki_cert_from_der(cert);

    return parsed != NULL && pki_pin(parsed, ret_pin) ? QH_OK : QH_EMALFORMED;
}

bool pki_cert_fits(struct bytes cert, struct bytes csr)
{
    PKI_CERT_SCOPED X509 *parsed = pki_cert_from_der(cert);
    SCOPED_BY(X509_REQ_free) X509_REQ *request = NULL;

    return parsed != NULL && request_parse(csr, &request) == QH_OK &&
           EVP_PKEY_eq(X509_get0_pubkey(parsed), X509_REQ_get0_pubkey(request)) == 1;
}

QH_RESULT pki_fingerprint(struct bytes cert, uint8_t ret_fingerprint[FINGERPRINT_SIZE])
{
    return crypto_hash_sha256(ret_fingerprint, cert.base, cert.size) == 0 ? QH_OK : QH_ESYSTEM;
}

/* ---- texts that the authority has signed ---- */

QH_RESULT pki_signed_check(struct bytes cert, struct bytes text, struct bytes signature)
{
    const unsigned char *at = cert.base;
    SCOPED_BY(X509_free) X509 *certificate = d2i_X509(NULL, &at, (long)cert.size);
    SCOPED_BY(OPENSSL_free) unsigned char *key = NULL;
    int size = certificate != NULL ? i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &key) : 0;

    return size > 0 ? signer_verify((struct bytes){key, (size_t)size}, text, signature)
                    : QH_EMALFORMED;
}
