/* The chains of callers, on OpenSSL's path validation. */
#include "crypto/pki/caller_chain.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/limits.h"
#include "crypto/core/keyless.h"
#include "crypto/pki/pki_private.h"

#define SECURITY_LEVEL 2 /* of OpenSSL: RSA from 2,048 bits on, and no SHA-1 */
#define SECURITY_BITS 112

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

    QH_ASSERT(count > 0 && count <= CREDENTIAL_CERTIFICATES_MAX);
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

QH_RESULT caller_chain_of_path(struct bytes path, struct caller_chain **ret_chain)
{
    struct bytes parts[CREDENTIAL_CERTIFICATES_MAX];
    size_t count = 0;

    for (; path.size > 0 && count < CREDENTIAL_CERTIFICATES_MAX; count++) {
        const unsigned char *content = path.base;
        int tag, class;
        long size;

        if (ASN1_get_object(&content, &size, &tag, &class, (long)path.size) != V_ASN1_CONSTRUCTED) {
            ERR_clear_error();
            return QH_EMALFORMED;
        }
        parts[count] = (struct bytes){path.base, (size_t)(content - path.base) + (size_t)size};
        path = (struct bytes){path.base + parts[count].size, path.size - parts[count].size};
    }
    return count > 0 ? caller_chain_new(parts, count, ret_chain) : QH_EMALFORMED;
}

void caller_chain_free(struct caller_chain *chain)
{
    if (chain != NULL) {
        sk_X509_pop_free(chain->certificates, X509_free);
        OPENSSL_free(chain->name);
        free(chain);
    }
}

struct bytes caller_chain_name(const struct caller_chain *chain)
{
    return (struct bytes){chain->name, chain->name_size > 0 ? (size_t)chain->name_size : 0};
}

bool caller_chain_is_weak(const struct caller_chain *chain)
{
    EVP_PKEY *key = X509_get0_pubkey(sk_X509_value(chain->certificates, 0));
    bool is_weak =
        key != NULL && (EVP_PKEY_get_security_bits(key) < SECURITY_BITS || keyless_detect(key));

    ERR_clear_error();
    return is_weak;
}

bool caller_chain_can_sign(const struct caller_chain *chain)
{
    EVP_PKEY *key = X509_get0_pubkey(sk_X509_value(chain->certificates, 0));
    bool can_sign = key != NULL && EVP_PKEY_can_sign(key) == 1;

    ERR_clear_error();
    return can_sign;
}

bool caller_chain_is_authority(const struct caller_chain *chain)
{
    bool is_authority = X509_check_ca(sk_X509_value(chain->certificates, 0)) != 0;

    ERR_clear_error();
    return is_authority;
}

static bool has_keyless(STACK_OF(X509) * path)
{
    bool found = false;

    for (int i = 0; !found && i < sk_X509_num(path); i++) {
        found = keyless_detect(X509_get0_pubkey(sk_X509_value(path, i)));
    }
    return found;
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

static int ignore_constraints(int ok, X509_STORE_CTX *context)
{
    int code = X509_STORE_CTX_get_error(context);

    return ok || code == X509_V_ERR_PERMITTED_VIOLATION || code == X509_V_ERR_EXCLUDED_VIOLATION ||
           code == X509_V_ERR_SUBTREE_MINMAX || code == X509_V_ERR_UNSUPPORTED_CONSTRAINT_TYPE ||
           code == X509_V_ERR_UNSUPPORTED_NAME_SYNTAX || code == X509_V_ERR_PATH_LENGTH_EXCEEDED;
}

/* Returns a code of X509_verify_cert(). Without @ret_until_unix_s, only the issuers count. */
static int validate_path(X509_STORE_CTX *context, uint64_t now_unix_s, uint64_t *ret_until_unix_s)
{
    X509_STORE_CTX_set_flags(context, X509_V_FLAG_PARTIAL_CHAIN);
    if (ret_until_unix_s == NULL) {
        X509_STORE_CTX_set_flags(context, X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_IGNORE_CRITICAL);
        X509_STORE_CTX_set_verify_cb(context, ignore_constraints);
        return X509_verify_cert(context) == 1 ? X509_V_OK : X509_V_ERR_UNSPECIFIED;
    }
    X509_STORE_CTX_set_time(context, 0, (time_t)now_unix_s);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(context), SECURITY_LEVEL);
    if (X509_STORE_CTX_set_purpose(context, X509_PURPOSE_SSL_CLIENT) != 1 ||
        X509_verify_cert(context) != 1) {
        int code = X509_STORE_CTX_get_error(context);

        return code != X509_V_OK ? code : X509_V_ERR_UNSPECIFIED;
    }
    if (has_keyless(X509_STORE_CTX_get0_chain(context))) {
        return X509_V_ERR_CA_KEY_TOO_SMALL;
    }
    return find_end(X509_STORE_CTX_get0_chain(context), now_unix_s, ret_until_unix_s)
               ? X509_V_OK
               : X509_V_ERR_CERT_HAS_EXPIRED;
}

/* Refill @copy, which has room for @all, without those that have a bit in @left_out. */
static STACK_OF(X509) * choose(STACK_OF(X509) * all, unsigned left_out, STACK_OF(X509) * copy)
{
    sk_X509_zero(copy);
    for (int i = 0; i < sk_X509_num(all); i++) {
        if ((left_out & 1u << i) == 0) {
            (void)sk_X509_push(copy, sk_X509_value(all, i));
        }
    }
    return copy;
}

/* OpenSSL follows only the first of several cross-signed issuers. So each further attempt leaves
 * out one more certificate that may have spoilt a path: the one that has failed, or one above it.
 * The first path that reaches @anchor tells the reason of a failure. */
static int validate(const struct caller_chain *chain, X509 *anchor, uint64_t now_unix_s,
                    uint64_t *ret_until_unix_s)
{
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    STACK_OF(X509) *all = chain->certificates, *issuers = sk_X509_dup(all);
    bool due[1u << CREDENTIAL_CERTIFICATES_MAX] = {false}, reached = false;
    int code = X509_V_ERR_OUT_OF_MEM;

    due[0] = anchor != NULL && store != NULL && context != NULL && issuers != NULL &&
             X509_STORE_add_cert(store, anchor) == 1;
    for (unsigned left_out = 0; code != X509_V_OK && left_out < sizeof due; left_out++) {
        if (!due[left_out] || X509_STORE_CTX_init(context, store, sk_X509_value(all, 0),
                                                  choose(all, left_out, issuers)) != 1) {
            continue;
        }
        int result = validate_path(context, now_unix_s, ret_until_unix_s);
        int depth =
            result == X509_V_ERR_PATH_LENGTH_EXCEEDED ? 0 : X509_STORE_CTX_get_error_depth(context);
        STACK_OF(X509) *path = X509_STORE_CTX_get0_chain(context);

        code = result == X509_V_OK || !reached ? result : code;
        reached = reached || sk_X509_value(path, sk_X509_num(path) - 1) == anchor;
        for (int i = 1; i < sk_X509_num(all); i++) {
            due[left_out | 1u << i] |= sk_X509_find(path, sk_X509_value(all, i)) >= depth;
        }
        X509_STORE_CTX_cleanup(context);
    }
    sk_X509_free(issuers);
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    return code;
}

const char *caller_chain_verify(const struct caller_chain *chain, struct bytes authority,
                                uint64_t now_unix_s, uint64_t *ret_until_unix_s)
{
    PKI_CERT_SCOPED X509 *anchor = d2i_X509(NULL, &authority.base, (long)authority.size);
    int code = validate(chain, anchor, now_unix_s, ret_until_unix_s);

    if (code == X509_V_ERR_CA_KEY_TOO_SMALL) {
        return "a key in its chain is too weak";
    }
    if (code == X509_V_ERR_INVALID_PURPOSE) {
        return "its key usage does not allow TLS clients (clientAuth)";
    }
    return code == X509_V_OK ? NULL : X509_verify_cert_error_string(code);
}

static bool begins_with(const struct caller_chain *chain, const X509 *anchor)
{
    return anchor != NULL &&
           X509_PUBKEY_eq(X509_get_X509_PUBKEY(anchor),
                          X509_get_X509_PUBKEY(sk_X509_value(chain->certificates, 0))) == 1;
}

/* Extensions such as name constraints also decide what an authority accepts. */
bool caller_chain_is_same_issuer(const struct caller_chain *chain, struct bytes authority)
{
    PKI_CERT_SCOPED X509 *anchor = d2i_X509(NULL, &authority.base, (long)authority.size);
    const X509 *first = sk_X509_value(chain->certificates, 0);
    bool same = begins_with(chain, anchor) && X509_subject_name_cmp(anchor, first) == 0 &&
                X509_get_ext_count(anchor) == X509_get_ext_count(first);

    for (int i = 0; same && i < X509_get_ext_count(first); i++) {
        X509_EXTENSION *one = X509_get_ext(anchor, i), *other = X509_get_ext(first, i);

        same = OBJ_cmp(X509_EXTENSION_get_object(one), X509_EXTENSION_get_object(other)) == 0 &&
               X509_EXTENSION_get_critical(one) == X509_EXTENSION_get_critical(other) &&
               ASN1_OCTET_STRING_cmp(X509_EXTENSION_get_data(one),
                                     X509_EXTENSION_get_data(other)) == 0;
    }
    return same;
}

bool caller_chain_leads_to(const struct caller_chain *chain, struct bytes authority)
{
    PKI_CERT_SCOPED X509 *anchor = d2i_X509(NULL, &authority.base, (long)authority.size);

    return begins_with(chain, anchor) ||
           (anchor != NULL && validate(chain, anchor, 0, NULL) == X509_V_OK);
}

bool caller_chain_is_whole(const struct caller_chain *chain)
{
    int count = sk_X509_num(chain->certificates);
    X509 *last = sk_X509_value(chain->certificates, count - 1);
    bool is_whole = X509_self_signed(last, 0) == 1 &&
                    (count == 1 || validate(chain, last, 0, NULL) == X509_V_OK);

    ERR_clear_error();
    return is_whole;
}
