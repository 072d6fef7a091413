/* Checks the MAC of a PKCS#12 file: the traditional one (RFC 7292), or PBMAC1 (RFC 9579), which
 * OpenSSL has only since 3.4. See keyfile.h. */
#include <limits.h>
#include <openssl/hmac.h>
#include <sodium.h>

#include "cli/keyfile/keyfile_private.h"
#include "crypto/core/der.h"

/* Bytes of the derived key. With a shorter key, a forger could guess the MAC. */
#define MAC_KEY_SIZE_MIN 20
#define MAC_KEY_SIZE_MAX 128

struct mac {
    const PKCS12 *pkcs12;
    const ASN1_OCTET_STRING *value;
    PBKDF2PARAM *pbkdf2; /* NULL for a traditional MAC; the other fields are for PBMAC1 */
    EVP_MD *derivation_hash, *mac_hash;
    long iterations, key_size;
    uint8_t *der;
    struct bytes covered; /* points into @der */
};

static void mac_close(struct mac *mac)
{
    PBKDF2PARAM_free(mac->pbkdf2);
    EVP_MD_free(mac->derivation_hash);
    EVP_MD_free(mac->mac_hash);
    OPENSSL_clear_free(mac->der,
                       mac->der != NULL ? (size_t)i2d_PKCS12(mac->pkcs12, NULL) : (size_t)0);
}

static enum qh_err refuse(const struct keyfile_reading *reading, const ASN1_OBJECT *algorithm)
{
    char name[KEYFILE_OID_ROOM];

    keyfile_name_of(algorithm, name);
    return keyfile_say(reading, QH_EUNSUPPORTED,
                       "its MAC uses %s, which cannot be checked here; export it again with a MAC "
                       "that uses SHA-256",
                       name);
}

/* ---- PBMAC1 ---- */

/* Fetch the hash of an HMAC algorithm. NULL stands for PBKDF2's default. */
static QH_RESULT fetch_hash(const struct keyfile_reading *reading, const X509_ALGOR *hmac,
                            EVP_MD **ret_hash)
{
    const ASN1_OBJECT *object = hmac != NULL ? hmac->algorithm : OBJ_nid2obj(NID_hmacWithSHA1);
    int nid = NID_undef;

    if (EVP_PBE_find(EVP_PBE_TYPE_PRF, OBJ_obj2nid(object), NULL, &nid, NULL) == 1) {
        *ret_hash = EVP_MD_fetch(NULL, OBJ_nid2sn(nid), NULL);
    }
    return *ret_hash != NULL ? QH_OK : refuse(reading, object);
}

/* The MAC covers the content of the outer ContentInfo, for which OpenSSL has no accessor. */
static bool find_covered(struct mac *mac)
{
    int size = i2d_PKCS12(mac->pkcs12, &mac->der);
    struct bytes_reader file, pfx, info, content;

    if (size <= 0) {
        return false;
    }
    bytes_reader_init(&file, mac->der, (size_t)size);
    der_enter(&file, DER_SEQUENCE, &pfx);
    (void)der_read(&pfx, DER_INTEGER);
    der_enter(&pfx, DER_SEQUENCE, &info);
    (void)der_read(&info, DER_OID);
    der_enter(&info, DER_CONTEXT + 0, &content);
    mac->covered = der_read(&content, DER_OCTET_STRING);
    return der_done(&content);
}

static QH_RESULT open_pbkdf2(const struct keyfile_reading *reading, const PBE2PARAM *parts,
                             struct mac *mac)
{
    enum qh_err err;

    if (OBJ_obj2nid(parts->keyfunc->algorithm) != NID_id_pbkdf2) {
        return refuse(reading, parts->keyfunc->algorithm);
    }
    mac->pbkdf2 = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBKDF2PARAM), parts->keyfunc->parameter);
    if (mac->pbkdf2 == NULL || mac->pbkdf2->salt->type != V_ASN1_OCTET_STRING ||
        !find_covered(mac)) {
        return keyfile_say(reading, QH_EMALFORMED, "its MAC (PBMAC1) is damaged");
    }
    mac->iterations = ASN1_INTEGER_get(mac->pbkdf2->iter);
    mac->key_size = ASN1_INTEGER_get(mac->pbkdf2->keylength); /* 0 if it is absent */
    if (mac->iterations < 1 || mac->iterations > INT_MAX || mac->key_size < MAC_KEY_SIZE_MIN ||
        mac->key_size > MAC_KEY_SIZE_MAX) {
        return keyfile_say(reading, QH_EMALFORMED,
                           "its MAC (PBMAC1) is damaged: it needs an iteration count and a key "
                           "length of %d to %d bytes",
                           MAC_KEY_SIZE_MIN, MAC_KEY_SIZE_MAX);
    }
    err = fetch_hash(reading, mac->pbkdf2->prf, &mac->derivation_hash);
    return err == QH_OK ? fetch_hash(reading, parts->encryption, &mac->mac_hash) : err;
}

/* The parameters have the syntax of those of PBES2, with the MAC in place of the cipher. */
static QH_RESULT open_pbmac1(const struct keyfile_reading *reading, const X509_ALGOR *algorithm,
                             struct mac *mac)
{
    PBE2PARAM *parts = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBE2PARAM), algorithm->parameter);
    enum qh_err err = parts != NULL
                          ? open_pbkdf2(reading, parts, mac)
                          : keyfile_say(reading, QH_EMALFORMED, "its MAC (PBMAC1) is damaged");

    PBE2PARAM_free(parts);
    return err;
}

/* The passphrase is in UTF-8, as OpenSSL and the test vectors of the RFC have it. */
static bool verify_pbmac1(const struct mac *mac, const char *passphrase, int passphrase_size)
{
    const ASN1_OCTET_STRING *salt = mac->pbkdf2->salt->value.octet_string;
    SECRET_SCOPED struct secret *key = NULL;
    uint8_t value[EVP_MAX_MD_SIZE];
    unsigned size = 0;

    return secret_new((size_t)mac->key_size, &key) == QH_OK &&
           PKCS5_PBKDF2_HMAC(passphrase, passphrase_size, ASN1_STRING_get0_data(salt),
                             ASN1_STRING_length(salt), (int)mac->iterations, mac->derivation_hash,
                             (int)mac->key_size, secret_bytes(key)) == 1 &&
           HMAC(mac->mac_hash, secret_view(key), (int)mac->key_size, mac->covered.base,
                mac->covered.size, value, &size) != NULL &&
           (int)size == ASN1_STRING_length(mac->value) &&
           sodium_memcmp(value, ASN1_STRING_get0_data(mac->value), size) == 0;
}

/* ---- both kinds ---- */

static QH_RESULT mac_open(const struct keyfile_reading *reading, struct mac *mac)
{
    const X509_ALGOR *algorithm = NULL;
    char name[KEYFILE_OID_ROOM];

    PKCS12_get0_mac(&mac->value, &algorithm, NULL, NULL, mac->pkcs12);
    if (OBJ_obj2nid(algorithm->algorithm) == NID_pbmac1) {
        return open_pbmac1(reading, algorithm, mac);
    }
    keyfile_name_of(algorithm->algorithm, name);
    mac->mac_hash = EVP_MD_fetch(NULL, name, NULL);
    return mac->mac_hash != NULL ? QH_OK : refuse(reading, algorithm->algorithm);
}

static bool verify(const struct keyfile_reading *reading, const struct mac *mac, PKCS12 *pkcs12)
{
    int size;
    const char *passphrase = keyfile_current_passphrase(reading, &size);

    return mac->pbkdf2 != NULL ? verify_pbmac1(mac, passphrase, size)
                               : PKCS12_verify_mac(pkcs12, passphrase, size) == 1;
}

/* An unprotected file uses either an empty passphrase or none, so try both before asking. */
static bool opens(struct keyfile_reading *reading, const struct mac *mac, PKCS12 *pkcs12)
{
    if (verify(reading, mac, pkcs12)) {
        return true;
    }
    reading->no_passphrase = mac->pbkdf2 == NULL && PKCS12_verify_mac(pkcs12, NULL, 0) == 1;
    return reading->no_passphrase ||
           (!reading->asked && keyfile_passphrase(reading) && verify(reading, mac, pkcs12));
}

QH_RESULT keyfile_check_mac(struct keyfile_reading *reading, PKCS12 *pkcs12)
{
    SCOPED(mac_close) struct mac mac = {.pkcs12 = pkcs12};
    enum qh_err err;

    if (PKCS12_mac_present(pkcs12) == 0) {
        return QH_OK;
    }
    err = mac_open(reading, &mac);
    if (err == QH_OK && !opens(reading, &mac, pkcs12)) {
        err = keyfile_wrong_passphrase(reading);
    }
    reading->proven = err == QH_OK && reading->passphrase != NULL;
    return err;
}
