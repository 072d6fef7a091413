/* Replaces the authority's key. See rollover.h. */
#include "crypto/pki/rollover.h"

#include <openssl/ec.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "crypto/core/pkcs8.h"
#include "crypto/pki/pki_private.h"

#define PEM_END "-----END CERTIFICATE-----"
#define NO_END "99991231235959Z" /* RFC 5280, 4.1.2.5 */

/* Take the first certificate off @text. The result is empty if there is none. */
static struct bytes take_pem(struct bytes *text)
{
    const uint8_t *end =
        text->size > 0 ? memmem(text->base, text->size, PEM_END, strlen(PEM_END)) : NULL;
    struct bytes first = {text->base, 0};

    if (end != NULL) {
        first.size = (size_t)(end - text->base) + strlen(PEM_END);
        first.size += first.size < text->size && text->base[first.size] == '\n';
        *text = (struct bytes){text->base + first.size, text->size - first.size};
    }
    return first;
}

/* ---- the new key ---- */

static QH_RESULT generate(const X509 *old, uint64_t now_unix_s, struct rollover *made)
{
    PKI_KEY_SCOPED EVP_PKEY *key = EVP_EC_gen(SN_X9_62_prime256v1);
    PKI_CERT_SCOPED X509 *root =
        key != NULL ? pki_cert_begin(key, now_unix_s, PKI_AUTHORITY_DAYS) : NULL;
    enum qh_err err;

    if (root == NULL || X509_set_subject_name(root, X509_get_subject_name(old)) != 1 ||
        !pki_root_sign(root, key)) {
        return QH_ESYSTEM;
    }
    err = pki_key_to_secret(key, &made->key);
    return err == QH_OK ? pki_cert_to_der(root, &made->cert) : err;
}

/* Verifiers tell the keys of one name apart by their identifiers. */
static bool shares_key(X509 *left, X509 *right)
{
    const ASN1_OCTET_STRING *left_id = X509_get0_subject_key_id(left);
    const ASN1_OCTET_STRING *right_id = X509_get0_subject_key_id(right);

    return EVP_PKEY_eq(X509_get0_pubkey(left), X509_get0_pubkey(right)) == 1 ||
           (left_id != NULL && right_id != NULL && ASN1_OCTET_STRING_cmp(left_id, right_id) == 0);
}

/* Check that the owner's @root has the name of each of the former @roots, and the key of none. */
static QH_RESULT check_successor(X509 *root, struct bytes roots, const char **ret_detail)
{
    for (struct bytes pem = take_pem(&roots); pem.size > 0; pem = take_pem(&roots)) {
        SCOPED(buffer_free) struct buffer der = {0};
        PKI_CERT_SCOPED X509 *former =
            pki_cert_from_pem(pem, &der) == QH_OK ? pki_cert_from_der(buffer_bytes(der)) : NULL;

        if (former == NULL) {
            return QH_EMALFORMED;
        }
        if (X509_subject_name_cmp(root, former) != 0) {
            *ret_detail = "clients would refuse an authority with another name: give the new "
                          "certificate the subject that `openssl x509 -noout -subject -in ca.crt` "
                          "shows";
            return QH_EINVAL;
        }
        if (shares_key(root, former)) {
            *ret_detail = "the cluster's authority has already had this key, or its "
                          "subjectKeyIdentifier: make a certificate for a new key";
            return QH_EINVAL;
        }
    }
    return QH_OK;
}

/* As at the founding, the cluster's certificate for the key outlives the owner's. */
static QH_RESULT adopt(const struct rollover_order *order, struct rollover *made,
                       const char **ret_detail)
{
    const struct secret *key = order->owner_key;
    SCOPED(buffer_free) struct buffer der = {0};
    PKI_CERT_SCOPED X509 *root = NULL;
    struct pki_life life;
    enum qh_err err =
        pki_authority_adopt(order->owner_cert, key, order->now_unix_s, &der, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    root = pki_cert_from_der(buffer_bytes(der));
    if (root == NULL || pki_cert_life(order->owner_cert, &life) != QH_OK) {
        return QH_ESYSTEM;
    }
    made->owner_ends_unix_s = life.until_s;
    err = check_successor(root, buffer_bytes(made->roots), ret_detail);
    if (err == QH_OK) {
        err = pki_authority_renew(buffer_bytes(der), key, order->now_unix_s, &made->cert);
    }
    return err == QH_OK ? secret_from(secret_view(key), secret_size(key), &made->key) : err;
}

/* ---- the former keys ---- */

/* A cross-certificate is valid at all times. Nobody could renew it, because the old key is gone,
 * and it stands in for an anchor, whose dates do not count (dates.h). */
static QH_RESULT cross_certify(X509 *old, EVP_PKEY *old_key, struct bytes root,
                               struct buffer *ret_cross)
{
    PKI_CERT_SCOPED X509 *cross = pki_cert_from_der(root);

    if (cross != NULL && pki_serial_set(cross) &&
        X509_set_issuer_name(cross, X509_get_subject_name(old)) == 1 &&
        ASN1_TIME_set(X509_getm_notBefore(cross), 0) != NULL &&
        ASN1_TIME_set_string_X509(X509_getm_notAfter(cross), NO_END) == 1 &&
        pki_extension_add(cross, old, NID_authority_key_identifier, "keyid:always") &&
        X509_sign(cross, old_key, pki_digest(old_key)) > 0) {
        return pki_cert_to_der(cross, ret_cross);
    }
    return QH_ESYSTEM;
}

static void forget_oldest(struct rollover *made)
{
    struct bytes roots = buffer_bytes(made->roots), crosses = buffer_bytes(made->crosses);

    made->roots.size = made->crosses.size = 0;
    for (unsigned i = 0; i < ROLLOVER_KEYS_MAX; i++) {
        size_t roots_size = made->roots.size + take_pem(&roots).size;
        size_t crosses_size = made->crosses.size + take_pem(&crosses).size;

        if (roots_size + crosses_size > ROLLOVER_TEXT_SIZE_MAX) {
            return;
        }
        made->roots.size = roots_size;
        made->crosses.size = crosses_size;
    }
}

QH_RESULT rollover_make(const struct rollover_order *order, struct rollover *ret_made,
                        const char **ret_detail)
{
    PKI_CERT_SCOPED X509 *old = pki_cert_from_der(order->cert);
    PKI_KEY_SCOPED EVP_PKEY *old_key = pkcs8_open_secret(order->key);
    SCOPED(buffer_free) struct buffer cross = {0};
    struct rollover made = {.key = NULL};
    enum qh_err err;

    if (old == NULL || old_key == NULL || X509_check_private_key(old, old_key) != 1) {
        return QH_EMALFORMED;
    }
    err = pki_cert_prepend(order->cert, order->former.roots, &made.roots);
    if (err == QH_OK) {
        err = order->owner_key != NULL ? adopt(order, &made, ret_detail)
                                       : generate(old, order->now_unix_s, &made);
    }
    if (err == QH_OK) {
        err = cross_certify(old, old_key, buffer_bytes(made.cert), &cross);
    }
    if (err == QH_OK) {
        err = pki_cert_prepend(buffer_bytes(cross), order->former.crosses, &made.crosses);
    }
    if (err != QH_OK) {
        rollover_free(&made);
        return err;
    }
    forget_oldest(&made);
    *ret_made = made;
    return QH_OK;
}

void rollover_free(struct rollover *made)
{
    buffer_free(&made->cert);
    buffer_free(&made->roots);
    buffer_free(&made->crosses);
    secret_free(made->key);
    made->key = NULL;
}

bool rollover_is_issuer(struct bytes ca_cert, struct bytes cert)
{
    PKI_CERT_SCOPED X509 *authority = pki_cert_from_der(ca_cert);
    PKI_CERT_SCOPED X509 *issued = pki_cert_from_der(cert);

    return authority != NULL && issued != NULL &&
           X509_verify(issued, X509_get0_pubkey(authority)) == 1;
}

static bool leads_to(struct bytes anchor, struct bytes crosses, struct bytes node_cert)
{
    for (struct bytes pem = take_pem(&crosses); pem.size > 0; pem = take_pem(&crosses)) {
        SCOPED(buffer_free) struct buffer cross = {0};

        if (pki_cert_from_pem(pem, &cross) == QH_OK &&
            rollover_is_issuer(anchor, buffer_bytes(cross))) {
            return true;
        }
    }
    return rollover_is_issuer(anchor, node_cert);
}

bool rollover_is_anchored(struct bytes anchors, struct bytes crosses, struct bytes node_cert)
{
    for (struct bytes pem = take_pem(&anchors); pem.size > 0; pem = take_pem(&anchors)) {
        SCOPED(buffer_free) struct buffer anchor = {0};

        if (pki_cert_from_pem(pem, &anchor) == QH_OK &&
            leads_to(buffer_bytes(anchor), crosses, node_cert)) {
            return true;
        }
    }
    return false;
}
