/* Converts the certificates of a key file to PKCS#11 attributes. See keyfile.h. */
#include <stdio.h>
#include <string.h>

#include "base/explain.h"
#include "base/limits.h"
#include "cli/keyfile/keyfile_private.h"
#include "crypto/core/scoped.h"
#include "crypto/key/curve.h"

/* Use the common name, or else the organisational unit, or else the organisation. */
static void name_of(const X509 *certificate, char *ret_name)
{
    static const int nids[] = {NID_commonName, NID_organizationalUnitName, NID_organizationName};
    X509_NAME *subject = X509_get_subject_name(certificate);

    ret_name[0] = '\0';
    for (size_t i = 0; i < sizeof(nids) / sizeof(nids[0]) && ret_name[0] == '\0'; i++) {
        int at = X509_NAME_get_index_by_NID(subject, nids[i], -1);
        uint8_t *text = NULL;
        int size = at < 0 ? -1
                          : ASN1_STRING_to_UTF8(
                                &text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));

        if (size > 0) {
            (void)snprintf(ret_name, KEYFILE_NAME_ROOM, "%.*s", size, (const char *)text);
        }
        OPENSSL_free(text);
    }
}

/* Encode the certificate, its subject, its issuer and its serial number. */
static QH_RESULT encode(const struct keyfile_reading *reading, X509 *x509,
                        struct keyfile_certificate *certificate)
{
    uint8_t **der = certificate->der;
    const int sizes[] = {i2d_X509(x509, &der[0]),
                         i2d_X509_NAME(X509_get_subject_name(x509), &der[1]),
                         i2d_X509_NAME(X509_get_issuer_name(x509), &der[2]),
                         i2d_ASN1_INTEGER(X509_get_serialNumber(x509), &der[3])};
    struct bytes *parts[] = {&certificate->value, &certificate->subject, &certificate->issuer,
                             &certificate->serial};

    for (unsigned i = 0; i < KEYFILE_CERTIFICATE_PARTS; i++) {
        if (sizes[i] <= 0 || sizes[i] > (int)ATTRIBUTE_SIZE_MAX) {
            return keyfile_say(
                reading, QH_ELIMIT, "%s",
                explain_text("a certificate has at most %u bytes of DER", ATTRIBUTE_SIZE_MAX));
        }
        *parts[i] = (struct bytes){der[i], (size_t)sizes[i]};
    }
    return QH_OK;
}

/* Accept unknown named curves, because certificates are only shown. Refuse unknown explicit
 * parameters, because they let anybody make a certificate that seems to have somebody else's
 * key. */
static QH_RESULT check_curve(struct keyfile_reading *reading, const X509 *certificate)
{
    X509_ALGOR *algorithm = NULL;
    const ASN1_OBJECT *type = NULL;
    const struct curve *curve;
    const void *value = NULL;
    int kind = V_ASN1_UNDEF;

    if (X509_PUBKEY_get0_param(NULL, NULL, NULL, &algorithm, X509_get_X509_PUBKEY(certificate)) !=
        1) {
        return QH_EMALFORMED;
    }
    X509_ALGOR_get0(&type, &kind, &value, algorithm);
    if (OBJ_obj2nid(type) != NID_X9_62_id_ecPublicKey || kind != V_ASN1_SEQUENCE) {
        return QH_OK;
    }
    if (curve_find(CKK_EC,
                   (struct bytes){ASN1_STRING_get0_data(value), (size_t)ASN1_STRING_length(value)},
                   &curve) != QH_OK) {
        return keyfile_say(reading, QH_ECURVE, KEYFILE_WRITTEN_CURVE);
    }
    return QH_OK;
}

QH_RESULT keyfile_take_certificate(struct keyfile_reading *reading, X509 *certificate)
{
    struct keyfile *file = reading->file;
    struct keyfile_certificate *next = &file->certificates[file->certificate_count];
    unsigned size = 0;
    enum qh_err err;

    if (file->certificate_count == KEYFILE_CERTIFICATES_MAX) {
        return keyfile_say(
            reading, QH_ELIMIT, "%s",
            explain_text("a file has at most %u certificates; split it", KEYFILE_CERTIFICATES_MAX));
    }
    file->certificate_count++; /* After a failure, keyfile_close() releases the parts. */
    name_of(certificate, next->name);
    err = check_curve(reading, certificate);
    if (err == QH_OK) {
        err = encode(reading, certificate, next);
    }
    if (err == QH_OK && X509_pubkey_digest(certificate, EVP_sha1(), next->id, &size) != 1) {
        err = QH_EMALFORMED;
    }
    return err;
}

void keyfile_match_certificates(struct keyfile *file)
{
    for (unsigned i = 0; i < file->certificate_count; i++) {
        struct keyfile_certificate *certificate = &file->certificates[i];

        certificate->key = KEYFILE_NO_KEY;
        for (unsigned k = 0; k < file->key_count; k++) {
            if (memcmp(certificate->id, file->keys[k].id, KEY_ID_SIZE) == 0) {
                certificate->key = k;
            }
        }
    }
}

QH_RESULT keyfile_certificate_key(struct bytes certificate, struct buffer *ret_key)
{
    const unsigned char *at = certificate.base;
    SCOPED_BY(X509_free) X509 *x509 = d2i_X509(NULL, &at, (long)certificate.size);
    SCOPED_BY(OPENSSL_free) unsigned char *der = NULL;
    int size = x509 != NULL ? i2d_PUBKEY(X509_get0_pubkey(x509), &der) : -1;

    return size > 0 ? buffer_copy((struct bytes){der, (size_t)size}, ret_key) : QH_EMALFORMED;
}
