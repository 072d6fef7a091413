/* Makes and checks the signatures of nodes. */
#include "node/member/witness_signature.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/core/pkcs8.h"
#include "crypto/core/scoped.h"
#include "crypto/pki/parse.h"
#include "hsm/formats.h"
#include "node/admin/admin.h"
#include "wire/frame.h"

/* The start of the validity does not count: see crypto/pki/dates.h. */
static bool has_ended(const X509 *certificate)
{
    return X509_cmp_current_time(X509_get0_notAfter(certificate)) <= 0;
}

/* Is @certificate for the node @name, and signed by @authority? */
static bool is_certificate_of(X509 *certificate, X509 *authority, const char *name)
{
    char common_name[NODE_NAME_LENGTH_MAX + 2];

    return X509_verify(certificate, X509_get0_pubkey(authority)) == 1 &&
           X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                     common_name, (int)sizeof common_name) > 0 &&
           strcmp(common_name, name) == 0;
}

static bool is_signed(X509 *certificate, const uint8_t hash[FINGERPRINT_SIZE],
                      const ProtobufCBinaryData *signature)
{
    SCOPED_BY(EVP_MD_CTX_free) EVP_MD_CTX *context = EVP_MD_CTX_new();

    return context != NULL &&
           EVP_DigestVerifyInit(context, NULL, EVP_sha256(), NULL, X509_get0_pubkey(certificate)) ==
               1 &&
           EVP_DigestVerify(context, signature->data, signature->len, hash, FINGERPRINT_SIZE) == 1;
}

QH_RESULT witness_signature_check(const struct node *node, const struct witness_signature *proof,
                                  const uint8_t hash[FINGERPRINT_SIZE])
{
    const uint8_t *pin = formats_pin(view_directory(node->view), proof->raft_id);
    const struct control *control = node->control;
    const uint8_t *at = proof->certificate.data;
    MESSAGE_SCOPED Qhrec__Authority *record = NULL;
    SCOPED_BY(X509_free) X509 *certificate = NULL;
    SCOPED_BY(X509_free) X509 *authority = NULL;
    const char *detail;
    enum qh_err err = QH_EPERM;

    if (proof->certificate.len == 0) {
        return proof->has_cluster_key && pin == NULL ? QH_OK : QH_EPERM;
    }
    certificate = d2i_X509(NULL, &at, (long)proof->certificate.len);
    if (certificate != NULL && (pin == NULL || pki_has_pin(certificate, pin)) &&
        admin_load_authority(control_keyring(control), control_store(control), &record, &detail) ==
            QH_OK) {
        at = record->certificate.data;
        authority = d2i_X509(NULL, &at, (long)record->certificate.len);
    }
    if (authority != NULL && is_certificate_of(certificate, authority, proof->node) &&
        (proof->may_have_ended || proof->has_cluster_key || !has_ended(certificate)) &&
        is_signed(certificate, hash, &proof->signature)) {
        err = QH_OK;
    }
    ERR_clear_error();
    return err;
}

QH_RESULT witness_signature_hash(const Quadhsm__NodeRenew *renew, const uint8_t exporter[32],
                                 uint8_t ret_hash[FINGERPRINT_SIZE])
{
    Quadhsm__NodeRenew plain = *renew;

    plain.signature = (ProtobufCBinaryData){0};
    return admin_hash("quadhsm-node-renew", &plain.base, exporter, ret_hash);
}

QH_RESULT witness_signature_sign(const struct secret *key, const uint8_t hash[FINGERPRINT_SIZE],
                                 ProtobufCBinaryData *ret_signature)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *pair = pkcs8_open_secret(key);
    SCOPED_BY(EVP_MD_CTX_free) EVP_MD_CTX *context = EVP_MD_CTX_new();
    size_t size = pair != NULL ? (size_t)EVP_PKEY_get_size(pair) : 0;
    uint8_t *signature = size > 0 ? malloc(size) : NULL;
    enum qh_err err = QH_ESYSTEM;

    if (context != NULL && signature != NULL &&
        EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, pair) == 1 &&
        EVP_DigestSign(context, signature, &size, hash, FINGERPRINT_SIZE) == 1) {
        *ret_signature = (ProtobufCBinaryData){size, signature};
        signature = NULL;
        err = QH_OK;
    }
    free(signature);
    ERR_clear_error();
    return err;
}
