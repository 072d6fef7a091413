/* The chains of callers, on OpenSSL's path validation. */
#include "crypto/pki/caller_chain.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/pki/pki_private.h"

#define SECURITY_LEVEL 2 /* of OpenSSL: RSA from 2,048 bits on, and no SHA-1 */

struct caller_chain {
    STACK_OF(X509) * certificates;
    unsigned char *name; /* UTF-8; NULL: the first certificate has no common name, or several */
    int name_size;
};

static void read_name(struct caller_chain *chain)
{
    const X509_NAME *subject = X509_get_subject_name(sk_X509_value(chain->certificates, 0));
    int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);

    if (index >= 0 && X509_NAME_get_index_by_NID(subject, NID_commonName, index) < 0) {
        chain->name_size = ASN1_STRING_to_UTF8(
            &chain->name, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
    }
}

static QH_RESULT add_certificate(struct caller_chain *chain, struct bytes der)
{
    X509 *certificate = pki_cert_from_der(der);

    if (certificate == NULL) {
        return QH_EMALFORMED;
    }
    if (sk_X509_push(chain->certificates, certificate) <= 0) {
        X509_free(certificate);
        return QH_ENOMEM;
    }
    return QH_OK;
}

QH_RESULT caller_chain_new(const struct bytes *certificates, size_t count,
                           struct caller_chain **ret_chain)
{
    struct caller_chain *chain = calloc(1, sizeof *chain);
    enum qh_err err;

    QH_ASSERT(count > 0);
    if (chain == NULL) {
        return QH_ENOMEM;
    }
    chain->certificates = sk_X509_new_null();
    err = chain->certificates != NULL ? QH_OK : QH_ENOMEM;
    for (size_t i = 0; err == QH_OK && i < count; i++) {
        err = add_certificate(chain, certificates[i]);
    }
    if (err == QH_OK) {
        read_name(chain);
        *ret_chain = chain;
    } else {
        caller_chain_free(chain);
    }
    ERR_clear_error();
    return err;
}

void caller_chain_free(struct caller_chain *chain)
{
    if (chain != NULL) {
        sk_X509_pop_free(chain->certificates, X509_free);
        OPENSSL_free(chain->name);
        free(chain);
    }
}

bool caller_chain_is_named(const struct caller_chain *chain, const char *name)
{
    return chain->name != NULL && chain->name_size > 0 &&
           bytes_compare((struct bytes){chain->name, (size_t)chain->name_size},
                         (struct bytes){(const uint8_t *)name, strlen(name)}) == 0;
}

static bool find_end(STACK_OF(X509) * path, uint64_t now_unix_s, uint64_t *ret_until_unix_s)
{
    ASN1_TIME *now = ASN1_TIME_set(NULL, (time_t)now_unix_s);
    int64_t left_s = INT64_MAX;
    bool known = now != NULL;

    for (int i = 0; known && i < sk_X509_num(path); i++) {
        int days = 0, seconds = 0;
        int64_t own_s;

        known = ASN1_TIME_diff(&days, &seconds, now, X509_get0_notAfter(sk_X509_value(path, i)));
        own_s = (int64_t)days * 86400 + seconds;
        left_s = own_s < left_s ? own_s : left_s;
    }
    ASN1_TIME_free(now);
    if (!known || left_s <= 0) {
        return false;
    }
    *ret_until_unix_s = now_unix_s + (uint64_t)left_s;
    return true;
}

bool caller_chain_verify(const struct caller_chain *chain, struct bytes authority,
                         uint64_t now_unix_s, uint64_t *ret_until_unix_s)
{
    X509 *anchor = pki_cert_from_der(authority);
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    bool valid = anchor != NULL && store != NULL && context != NULL &&
                 X509_STORE_add_cert(store, anchor) == 1 &&
                 X509_STORE_CTX_init(context, store, sk_X509_value(chain->certificates, 0),
                                     chain->certificates) == 1 &&
                 X509_STORE_CTX_set_purpose(context, X509_PURPOSE_SSL_CLIENT) == 1;

    if (valid) {
        X509_STORE_CTX_set_flags(context, X509_V_FLAG_PARTIAL_CHAIN);
        X509_STORE_CTX_set_time(context, 0, (time_t)now_unix_s);
        X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(context), SECURITY_LEVEL);
        valid = X509_verify_cert(context) == 1 &&
                find_end(X509_STORE_CTX_get0_chain(context), now_unix_s, ret_until_unix_s);
    }
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    X509_free(anchor);
    ERR_clear_error();
    return valid;
}

bool caller_chain_is_authority(struct bytes certificate)
{
    X509 *parsed = pki_cert_from_der(certificate);
    bool is_authority = parsed != NULL && X509_check_ca(parsed) != 0;

    X509_free(parsed);
    ERR_clear_error();
    return is_authority;
}
