/* Reads every key and certificate of a PKCS#12 file, as Windows, Java and browsers write it. See
 * keyfile.h. */
#include <openssl/pkcs12.h>

#include "base/explain.h"
#include "cli/keyfile/keyfile_private.h"
#include "crypto/core/scoped.h"

#define BAG_DEPTH_MAX 4u /* levels of nested bags */
#define PART_DAMAGED "it is PKCS#12, but one of its parts is damaged"

static QH_RESULT take_bags(struct keyfile_reading *reading, const STACK_OF(PKCS12_SAFEBAG) * bags,
                           unsigned depth);

static QH_RESULT take_private(struct keyfile_reading *reading, PKCS12_SAFEBAG *bag)
{
    const X509_SIG *sealed = PKCS12_SAFEBAG_get0_pkcs8(bag);
    char *name = PKCS12_get_friendlyname(bag);
    enum qh_err err = sealed != NULL
                          ? keyfile_take_encrypted(reading, sealed, name)
                          : keyfile_take_pkcs8(reading, PKCS12_SAFEBAG_get0_p8inf(bag), name);

    OPENSSL_free(name);
    return err;
}

static QH_RESULT take_certificate(struct keyfile_reading *reading, const PKCS12_SAFEBAG *bag)
{
    SCOPED_BY(X509_free)
    X509 *certificate = PKCS12_SAFEBAG_get_bag_nid(bag) == NID_x509Certificate
                            ? PKCS12_SAFEBAG_get1_cert(bag)
                            : NULL;

    if (certificate == NULL) {
        keyfile_leave(reading->file, "a certificate that is not X.509");
        return QH_OK;
    }
    return keyfile_take_certificate(reading, certificate);
}

static QH_RESULT take_bag(struct keyfile_reading *reading, PKCS12_SAFEBAG *bag, unsigned depth)
{
    switch (PKCS12_SAFEBAG_get_nid(bag)) {
    case NID_keyBag:
    case NID_pkcs8ShroudedKeyBag:
        return take_private(reading, bag);
    case NID_certBag:
        return take_certificate(reading, bag);
    case NID_safeContentsBag:
        return depth < BAG_DEPTH_MAX
                   ? take_bags(reading, PKCS12_SAFEBAG_get0_safes(bag), depth + 1)
                   : keyfile_say(
                         reading, QH_ELIMIT, "%s",
                         explain_text("its parts are nested too deeply: at most %u levels are read",
                                      BAG_DEPTH_MAX));
    case NID_crlBag:
        keyfile_leave(reading->file, "a revocation list");
        return QH_OK;
    default:
        keyfile_leave(reading->file,
                      "a secret that is no key pair: export it as raw bytes, and import it "
                      "with --secret");
        return QH_OK;
    }
}

static QH_RESULT take_bags(struct keyfile_reading *reading, const STACK_OF(PKCS12_SAFEBAG) * bags,
                           unsigned depth)
{
    enum qh_err err = QH_OK;

    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags) && err == QH_OK; i++) {
        err = take_bag(reading, sk_PKCS12_SAFEBAG_value(bags, i), depth);
    }
    return err;
}

static STACK_OF(PKCS12_SAFEBAG) * decrypt(const struct keyfile_reading *reading, PKCS7 *part)
{
    int size;
    const char *passphrase = keyfile_current_passphrase(reading, &size);

    return PKCS12_unpack_p7encdata(part, passphrase, size);
}

/* A file without a MAC shows only here whether it has a passphrase. */
static QH_RESULT open_encrypted(struct keyfile_reading *reading, PKCS7 *part,
                                STACK_OF(PKCS12_SAFEBAG) * *ret_bags)
{
    enum qh_err err;

    if (part->d.encrypted == NULL || part->d.encrypted->enc_data->enc_data == NULL) {
        return keyfile_say(reading, QH_EMALFORMED, PART_DAMAGED);
    }
    *ret_bags = decrypt(reading, part);
    if (*ret_bags != NULL) {
        return QH_OK;
    }
    err = keyfile_check_scheme(reading, part->d.encrypted->enc_data->algorithm);
    if (err != QH_OK) {
        return err;
    }
    if (!reading->asked && keyfile_passphrase(reading)) {
        *ret_bags = decrypt(reading, part);
    }
    return *ret_bags != NULL ? QH_OK : keyfile_wrong_passphrase(reading);
}

static QH_RESULT take_part(struct keyfile_reading *reading, PKCS7 *part)
{
    STACK_OF(PKCS12_SAFEBAG) *bags = NULL;
    enum qh_err err = QH_OK;

    if (PKCS7_type_is_data(part)) {
        bags = PKCS12_unpack_p7data(part);
        err = bags != NULL ? QH_OK : keyfile_say(reading, QH_EMALFORMED, PART_DAMAGED);
    } else if (PKCS7_type_is_encrypted(part)) {
        err = open_encrypted(reading, part, &bags);
    } else {
        keyfile_leave(reading->file,
                      "a part that is encrypted for a certificate, not by a passphrase");
    }
    if (err == QH_OK) {
        err = take_bags(reading, bags, 0);
    }
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    return err;
}

QH_RESULT keyfile_take_pkcs12(struct keyfile_reading *reading, PKCS12 *pkcs12)
{
    STACK_OF(PKCS7) *parts = PKCS12_unpack_authsafes(pkcs12);
    enum qh_err err = parts != NULL
                          ? keyfile_check_mac(reading, pkcs12)
                          : keyfile_say(reading, QH_EMALFORMED,
                                        "it is PKCS#12, but is damaged, or has a signature instead "
                                        "of a passphrase; export it again with a passphrase");

    for (int i = 0; i < sk_PKCS7_num(parts) && err == QH_OK; i++) {
        err = take_part(reading, sk_PKCS7_value(parts, i));
    }
    sk_PKCS7_pop_free(parts, PKCS7_free);
    return err;
}
