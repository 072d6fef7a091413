/* Makes, imports and renews the authority's own certificate. */
#include <openssl/ec.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "crypto/core/pkcs8.h"
#include "crypto/core/scoped.h"
#include "crypto/pki/pki_private.h"

#define PKI_AUTHORITY_NAME "Quadhsm authority" /* no node's name has a blank */
#define PKI_ORGANIZATION_MAX 64u               /* characters, X.520's bound */

static bool authority_extend(X509 *cert)
{
    return pki_extension_add(cert, cert, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           pki_extension_add(cert, cert, NID_key_usage, "critical,keyCertSign,cRLSign");
}

bool pki_root_sign(X509 *cert, EVP_PKEY *key)
{
    return X509_set_issuer_name(cert, X509_get_subject_name(cert)) == 1 && authority_extend(cert) &&
           pki_extension_add(cert, cert, NID_subject_key_identifier, "hash") &&
           X509_sign(cert, key, pki_digest(key)) > 0;
}

static bool authority_fill(X509 *cert, EVP_PKEY *key, const char *cluster_name)
{
    X509_NAME *name = X509_get_subject_name(cert);

    return pki_name_add(name, "O", cluster_name) && pki_name_add(name, "CN", PKI_AUTHORITY_NAME) &&
           pki_root_sign(cert, key);
}

QH_RESULT pki_authority_new(const char *cluster_name, uint64_t now_unix_s, struct buffer *ret_cert,
                            struct secret **ret_key)
{
    SECRET_SCOPED struct secret *secret = NULL;
    PKI_KEY_SCOPED EVP_PKEY *key = NULL;
    PKI_CERT_SCOPED X509 *cert = NULL;
    enum qh_err err;

    if (strnlen(cluster_name, PKI_ORGANIZATION_MAX + 1) > PKI_ORGANIZATION_MAX ||
        cluster_name[0] == '\0') {
        return QH_EINVAL;
    }
    key = EVP_EC_gen(SN_X9_62_prime256v1);
    cert = key != NULL ? pki_cert_begin(key, now_unix_s, PKI_AUTHORITY_DAYS) : NULL;
    if (cert == NULL || !authority_fill(cert, key, cluster_name)) {
        return QH_ESYSTEM;
    }
    err = pki_key_to_secret(key, &secret);
    err = err == QH_OK ? pki_cert_to_der(cert, ret_cert) : err;
    return scoped_give(err, &secret, ret_key);
}

/* ---- renewed ---- */

/* Extend the validity of @cert so that it includes the validity of @other. */
static bool validity_widen(X509 *cert, const X509 *other)
{
    const ASN1_TIME *from = X509_get0_notBefore(other);
    const ASN1_TIME *until = X509_get0_notAfter(other);

    return (ASN1_TIME_compare(X509_get0_notBefore(cert), from) <= 0 ||
            X509_set1_notBefore(cert, from) == 1) &&
           (ASN1_TIME_compare(X509_get0_notAfter(cert), until) >= 0 ||
            X509_set1_notAfter(cert, until) == 1);
}

QH_RESULT pki_authority_renew(struct bytes ca_cert, const struct secret *ca_key,
                              uint64_t now_unix_s, struct buffer *ret_cert)
{
    PKI_CERT_SCOPED X509 *cert = pki_cert_from_der(ca_cert);
    PKI_KEY_SCOPED EVP_PKEY *key = pkcs8_open_secret(ca_key);
    PKI_CERT_SCOPED X509 *life =
        key != NULL ? pki_cert_begin(key, now_unix_s, PKI_AUTHORITY_DAYS) : NULL;

    /* Only validity and serial number change, so either certificate verifies what the other
     * issued. */
    if (cert != NULL && life != NULL && X509_check_private_key(cert, key) == 1 &&
        pki_serial_set(cert) && validity_widen(cert, life) &&
        X509_sign(cert, key, pki_digest(key)) > 0) {
        return pki_cert_to_der(cert, ret_cert);
    }
    return QH_ESYSTEM;
}

/* ---- taken over ---- */

/* Return the reason why the certificate cannot serve as an authority, or NULL. */
static const char *find_lack(X509 *cert, EVP_PKEY *key, uint64_t now_unix_s)
{
    time_t now = (time_t)now_unix_s;
    time_t least = now + (time_t)PKI_OWN_AUTHORITY_DAYS_MIN * 86400;

    if (X509_check_private_key(cert, key) != 1) {
        return "the private key is not that of the certificate: give the two files that belong "
               "together, and put the authority first in a chain";
    }
    if (!pki_key_accepted(key)) {
        return "an authority needs a sound key: P-256, P-384, Ed25519, or RSA of 2,048 to 8,192 "
               "bits";
    }
    if ((X509_get_extension_flags(cert) & EXFLAG_CA) == 0) {
        return "the certificate is no authority's: it needs the extension basicConstraints with "
               "CA:TRUE";
    }
    if ((X509_get_key_usage(cert) & KU_KEY_CERT_SIGN) == 0) {
        return "the certificate may not sign others: its extension keyUsage needs keyCertSign";
    }
    if (X509_cmp_time(X509_get0_notBefore(cert), &now) > 0) {
        return "the certificate is not valid yet: see the clock of this node, and the "
               "certificate's notBefore";
    }
    if (X509_cmp_time(X509_get0_notAfter(cert), &least) < 0) {
        return "the certificate ends within 30 days, or has ended: renew it first";
    }
    return NULL;
}

/* Peers and clients trust a root only. An intermediate authority therefore gets a second
 * certificate for the same name and key, signed by itself. Its owner's other certificates mean
 * nothing to the cluster, and what it issues still verifies with the owner's chain. */
static X509 *make_root(X509 *cert, EVP_PKEY *key)
{
    const ASN1_OCTET_STRING *identifier = X509_get0_subject_key_id(cert);
    X509 *root = pki_cert_begin(key, 0, 1);

    if (root != NULL && X509_set1_notBefore(root, X509_get0_notBefore(cert)) == 1 &&
        X509_set1_notAfter(root, X509_get0_notAfter(cert)) == 1 &&
        X509_set_subject_name(root, X509_get_subject_name(cert)) == 1 &&
        X509_set_issuer_name(root, X509_get_subject_name(cert)) == 1 && authority_extend(root) &&
        (identifier != NULL ? X509_add1_ext_i2d(root, NID_subject_key_identifier,
                                                (void *)(uintptr_t)identifier, 0, 0) == 1
                            : pki_extension_add(root, root, NID_subject_key_identifier, "hash")) &&
        X509_sign(root, key, pki_digest(key)) > 0) {
        return root;
    }
    X509_free(root);
    return NULL;
}

QH_RESULT pki_authority_adopt(struct bytes ca_cert, const struct secret *ca_key,
                              uint64_t now_unix_s, struct buffer *ret_cert, const char **ret_detail)
{
    PKI_CERT_SCOPED X509 *cert = pki_cert_from_der(ca_cert);
    PKI_KEY_SCOPED EVP_PKEY *key = pkcs8_open_secret(ca_key);
    PKI_CERT_SCOPED X509 *root = NULL;
    const char *lack = cert == NULL  ? "the authority's certificate is no X.509 certificate"
                       : key == NULL ? "the authority's private key cannot be read"
                                     : find_lack(cert, key, now_unix_s);

    if (lack != NULL) {
        *ret_detail = lack;
        return QH_EINVAL;
    }
    root = make_root(cert, key);
    return root != NULL ? pki_cert_to_der(root, ret_cert) : QH_ESYSTEM;
}
