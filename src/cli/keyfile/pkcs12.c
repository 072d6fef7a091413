/* Reads every key and certificate of a PKCS#12 file, as Windows, Java and browsers write it. See
 * keyfile.h. */
#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <string.h>

#include "cli/keyfile/keyfile_private.h"

#define DEPTH_MAX 4u /* levels of nested bags */

static QH_RESULT take_bags(struct keyfile_reading *reading, const STACK_OF(PKCS12_SAFEBAG) * bags,
                           unsigned depth);

/* OpenSSL distinguishes no passphrase (NULL) from an empty passphrase. */
static const char *passphrase_of(const struct keyfile_reading *reading, int *ret_size)
{
    if (reading->passphrase == NULL) {
        *ret_size = 0;
        return reading->empty_passphrase ? "" : NULL;
    }
    *ret_size = (int)secret_size(reading->passphrase);
    return (const char *)secret_view(reading->passphrase);
}

static QH_RESULT take_private(struct keyfile_reading *reading, PKCS12_SAFEBAG *bag,
                              const PKCS8_PRIV_KEY_INFO *info)
{
    EVP_PKEY *pkey = info != NULL ? EVP_PKCS82PKEY(info) : NULL;
    char *name = PKCS12_get_friendlyname(bag);
    enum qh_err err = QH_EKEYTYPE;

    if (info == NULL) {
        err = keyfile_wrong_passphrase(reading);
    } else if (pkey == NULL) {
        err = keyfile_say(reading, err, "it has a key of a type that is not known here");
    } else {
        err = keyfile_take_key(reading, pkey, true, name);
    }
    OPENSSL_free(name);
    EVP_PKEY_free(pkey);
    return err;
}

static QH_RESULT take_shrouded(struct keyfile_reading *reading, PKCS12_SAFEBAG *bag)
{
    int size;
    const char *passphrase = passphrase_of(reading, &size);
    PKCS8_PRIV_KEY_INFO *info = PKCS12_decrypt_skey(bag, passphrase, size);
    enum qh_err err = take_private(reading, bag, info);

    PKCS8_PRIV_KEY_INFO_free(info);
    return err;
}

static QH_RESULT take_certificate(struct keyfile_reading *reading, const PKCS12_SAFEBAG *bag)
{
    X509 *certificate = PKCS12_SAFEBAG_get_bag_nid(bag) == NID_x509Certificate
                            ? PKCS12_SAFEBAG_get1_cert(bag)
                            : NULL;
    enum qh_err err = QH_OK;

    if (certificate == NULL) {
        keyfile_leave(reading->file, "a certificate that is not X.509");
    } else {
        err = keyfile_take_certificate(reading, certificate);
    }
    X509_free(certificate);
    return err;
}

static QH_RESULT take_bag(struct keyfile_reading *reading, PKCS12_SAFEBAG *bag, unsigned depth)
{
    switch (PKCS12_SAFEBAG_get_nid(bag)) {
    case NID_keyBag:
        return take_private(reading, bag, PKCS12_SAFEBAG_get0_p8inf(bag));
    case NID_pkcs8ShroudedKeyBag:
        return take_shrouded(reading, bag);
    case NID_certBag:
        return take_certificate(reading, bag);
    case NID_safeContentsBag:
        return depth < DEPTH_MAX
                   ? take_bags(reading, PKCS12_SAFEBAG_get0_safes(bag), depth + 1)
                   : keyfile_say(reading, QH_ELIMIT, "its parts are nested too deeply");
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

static QH_RESULT take_part(struct keyfile_reading *reading, PKCS7 *part)
{
    STACK_OF(PKCS12_SAFEBAG) *bags = NULL;
    int size;
    const char *passphrase = passphrase_of(reading, &size);
    enum qh_err err;

    if (PKCS7_type_is_data(part)) {
        bags = PKCS12_unpack_p7data(part);
    } else if (PKCS7_type_is_encrypted(part)) {
        bags = PKCS12_unpack_p7encdata(part, passphrase, size);
    } else {
        keyfile_leave(reading->file,
                      "a part that is encrypted for a certificate, not by a passphrase");
        return QH_OK;
    }
    if (bags == NULL) {
        return keyfile_wrong_passphrase(reading);
    }
    err = take_bags(reading, bags, 0);
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    return err;
}

/* An unprotected file uses either an empty passphrase or none, so try both before asking. */
static bool opens(struct keyfile_reading *reading, PKCS12 *pkcs12)
{
    int size;
    const char *passphrase;

    if (PKCS12_mac_present(pkcs12) == 0) {
        return keyfile_passphrase(reading);
    }
    reading->empty_passphrase = PKCS12_verify_mac(pkcs12, "", 0) == 1;
    if (reading->empty_passphrase || PKCS12_verify_mac(pkcs12, NULL, 0) == 1) {
        return true;
    }
    if (!keyfile_passphrase(reading)) {
        return false;
    }
    passphrase = passphrase_of(reading, &size);
    return PKCS12_verify_mac(pkcs12, passphrase, size) == 1;
}

QH_RESULT keyfile_take_pkcs12(struct keyfile_reading *reading, PKCS12 *pkcs12)
{
    STACK_OF(PKCS7) * parts;
    enum qh_err err = QH_OK;

    if (!opens(reading, pkcs12)) {
        return keyfile_wrong_passphrase(reading);
    }
    parts = PKCS12_unpack_authsafes(pkcs12);
    if (parts == NULL) {
        return keyfile_wrong_passphrase(reading);
    }
    for (int i = 0; i < sk_PKCS7_num(parts) && err == QH_OK; i++) {
        err = take_part(reading, sk_PKCS7_value(parts, i));
    }
    sk_PKCS7_pop_free(parts, PKCS7_free);
    return err;
}
