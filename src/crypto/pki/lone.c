/* Makes a TLS certificate with an authority of its own. */
#include <openssl/ec.h>
#include <openssl/x509v3.h>

#include "crypto/core/pkcs8.h"
#include "crypto/pki/pki_private.h"

/* Python's strict verification wants the identifier of the authority's key. */
static bool fill(X509 *cert, X509 *issuer, EVP_PKEY *issuer_key, const char *name,
                 const char *hosts)
{
    return pki_name_add(X509_get_subject_name(cert), "CN", name) &&
           X509_set_issuer_name(cert, X509_get_subject_name(issuer)) == 1 &&
           pki_extension_add(cert, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
           pki_extension_add(cert, issuer, NID_key_usage, "critical,digitalSignature") &&
           pki_extension_add(cert, issuer, NID_ext_key_usage,
                             hosts != NULL ? "serverAuth" : "clientAuth") &&
           (hosts == NULL || pki_extension_add(cert, issuer, NID_subject_alt_name, hosts)) &&
           pki_extension_add(cert, issuer, NID_subject_key_identifier, "hash") &&
           pki_extension_add(cert, issuer, NID_authority_key_identifier, "keyid") &&
           X509_sign(cert, issuer_key, EVP_sha256()) > 0;
}

/* Add a new key and its certificate to @lone, which has the certificate of @ca_key. */
static QH_RESULT issue(const struct secret *ca_key, const char *name, const char *hosts,
                       uint64_t now_unix_s, struct pki_lone *lone)
{
    PKI_CERT_SCOPED X509 *issuer = pki_cert_from_der(buffer_bytes(lone->ca_cert));
    PKI_KEY_SCOPED EVP_PKEY *issuer_key = pkcs8_open_secret(ca_key);
    PKI_KEY_SCOPED EVP_PKEY *key = EVP_EC_gen(SN_X9_62_prime256v1);
    PKI_CERT_SCOPED X509 *cert = NULL;
    enum qh_err err;

    if (issuer == NULL || issuer_key == NULL || key == NULL) {
        return QH_ESYSTEM;
    }
    cert = pki_cert_begin(key, now_unix_s, PKI_LEAF_DAYS);
    if (cert == NULL || !fill(cert, issuer, issuer_key, name, hosts)) {
        return QH_ESYSTEM;
    }
    err = pki_cert_to_der(cert, &lone->cert);
    if (err != QH_OK) {
        return err;
    }
    return pki_key_to_secret(key, &lone->key);
}

QH_RESULT pki_lone_new(const char *name, const char *hosts, uint64_t now_unix_s,
                       struct pki_lone *ret_lone)
{
    struct pki_lone made = {.key = NULL};
    SECRET_SCOPED struct secret *ca_key = NULL;
    enum qh_err err = pki_authority_new("gateway", now_unix_s, &made.ca_cert, &ca_key);

    if (err == QH_OK) {
        err = issue(ca_key, name, hosts, now_unix_s, &made);
    }
    if (err != QH_OK) {
        pki_lone_free(&made);
        return err;
    }
    *ret_lone = made;
    return QH_OK;
}

void pki_lone_free(struct pki_lone *lone)
{
    buffer_free(&lone->ca_cert);
    buffer_free(&lone->cert);
    secret_cleanup(&lone->key);
}
