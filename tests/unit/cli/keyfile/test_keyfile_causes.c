/* Tests protected key files. The passphrase is blamed only if it is wrong, and a refusal names the
 * algorithm that is not supported. */
#include "base/paste.h"
#include "cli/keyfile/pem.h"
#include "crypto/key/pq.h"
#include "tests/unit/fixture/keyfile_fixture.h"

#define RIGHT "changeit"

/* One Ed25519 key from `openssl pkcs12 -export -pbmac1_pbkdf2` of OpenSSL 3.5. The second file has
 * SHA-512 for PBKDF2, SHA-384 for the MAC, and a passphrase that is not ASCII. */
static const char pbmac1[] =
    "MIIBZgIBAzCB4wYJKoZIhvcNAQcBoIHVBIHSMIHPMIHMBgkqhkiG9w0BBwGggb4EgbswgbgwgbUGCyqGSIb3"
    "DQEMCgECoIGlMIGiMF4GCSqGSIb3DQEFDTBRMDAGCSqGSIb3DQEFDDAjBBAuy99jm5AcdeZ+VpF/kspeAgEC"
    "MAwGCCqGSIb3DQIJBQAwHQYJYIZIAWUDBAEqBBDljSJwcchJ5U21BNCy0AYuBECFAZZ21CjLbXDrS0EknQPY"
    "xWsncPkxWGFvsnP8FbbfFAfFPAFHANwAYhayWaK8M92u1+JplrMAZlfs2SDSJvzeMHswbDBIBgkqhkiG9w0B"
    "BQ4wOzArBgkqhkiG9w0BBQwwHgQIY2YyU9e3EL4CAQICASAwDAYIKoZIhvcNAgkFADAMBggqhkiG9w0CCQUA"
    "BCAKAlvSxYQQSTh38k/TIxJDD+HChI0mt0JUIuwZKGQ+3AQIY2YyU9e3EL4CAQI=";
static const char pbmac1_mixed[] =
    "MIIBdwIBAzCB4wYJKoZIhvcNAQcBoIHVBIHSMIHPMIHMBgkqhkiG9w0BBwGggb4EgbswgbgwgbUGCyqGSIb3"
    "DQEMCgECoIGlMIGiMF4GCSqGSIb3DQEFDTBRMDAGCSqGSIb3DQEFDDAjBBCzUuq0JseL7D4fccaIWVh+AgEC"
    "MAwGCCqGSIb3DQIJBQAwHQYJYIZIAWUDBAEqBBCTnyTW6MggD0LsDZ9zFRrUBEBzLNCJgAah75CFEvxhEvtv"
    "K64ShQ2zBB/ruICpAnAEh/+iHbV6TmgFTJPrAbd0GNsWVHWEEB8TczpdsPi1zZCrMIGLMHwwSAYJKoZIhvcN"
    "AQUOMDswKwYJKoZIhvcNAQUMMB4ECKC2SXQktxRUAgECAgEwMAwGCCqGSIb3DQILBQAwDAYIKoZIhvcNAgoF"
    "AAQwvPQRWDjIs4XUqR+06fMOYhCDV/KUtHkYzfZ+7t23Ie/OcZd3DoHEpY7HQzxVAZqkBAigtkl0JLcUVAIB"
    "Ag==";

/* The end of the OIDs of PBKDF2, HMAC-SHA256, AES-256-CBC, SHA-256 and P-256. */
#define OID_PBKDF2 "\xf7\x0d\x01\x05\x0c"
#define OID_HMAC "\xf7\x0d\x02\x09"
#define OID_AES "\x65\x03\x04\x01\x2a"
#define OID_SHA256 "\x65\x03\x04\x02\x01"
#define OID_P256 "\xce\x3d\x03\x01\x07"

/* Replace the last byte of the last @pattern in the file. */
static void change(const char *pattern, uint8_t byte)
{
    SECRET_SCOPED struct secret *content = NULL;
    size_t size = strlen(pattern), at;

    ck_assert_int_eq(keyfile_read(path, &content, detail), QH_OK);
    for (at = secret_size(content) - size; memcmp(secret_view(content) + at, pattern, size) != 0;
         at--) {
        ck_assert_uint_gt(at, 0);
    }
    secret_bytes(content)[at + size - 1] = byte;
    write_bytes(secret_view(content), secret_size(content));
}

static void write_decoded(const char *text)
{
    SECRET_SCOPED struct secret *der = NULL;

    ck_assert_int_eq(paste_base64((struct bytes){(const uint8_t *)text, strlen(text)}, &der),
                     QH_OK);
    write_bytes(secret_view(der), secret_size(der));
}

/* ---- PKCS#12 ---- */

START_TEST(pbmac1_is_checked)
{
    write_decoded(pbmac1_mixed);
    passphrase = "gr\u00fc\u00dfe";
    parses(CKO_PRIVATE_KEY, CKK_EC_EDWARDS);
    write_decoded(pbmac1);
    refuses(QH_EPIN, "passphrase is wrong");
    passphrase = RIGHT;
    parses(CKO_PRIVATE_KEY, CKK_EC_EDWARDS);
    ck_assert_mem_eq(file.keys[0].public.spki.base + 40, "\xb8\x18\x56\xc5", 4);
    change("\x28\x64\x3e\xdc", 0); /* the end of the MAC */
    refuses(QH_EPIN, "damaged");
}
END_TEST

START_TEST(pbmac1_has_limits_and_known_algorithms)
{
    passphrase = RIGHT;
    write_decoded(pbmac1);
    change("\x02\x01\x02\x02\x01\x20", 19);
    refuses(QH_EMALFORMED, "key length of 20");
    change("\x02\x01\x02\x02\x01\x13", 20);
    refuses(QH_EPIN, "damaged");
    write_decoded(pbmac1);
    change(OID_HMAC, 99);
    refuses(QH_EUNSUPPORTED, "1.2.840.113549.2.99");
    write_decoded(pbmac1);
    change(OID_PBKDF2, 99);
    refuses(QH_EUNSUPPORTED, "1.2.840.113549.1.5.99");
}
END_TEST

/* @key_passphrase NULL: the key and its certificate are in clear. @mac_passphrase NULL: no MAC. */
static void write_pkcs12(const char *key_passphrase, const char *mac_passphrase)
{
    int cipher = key_passphrase != NULL ? NID_aes_256_cbc : -1;
    X509 *x509 = certify(rsa, "shop", rsa);
    PKCS12 *p12 = PKCS12_create(key_passphrase, NULL, rsa, x509, NULL, cipher, cipher, 2, -1, 0);
    BIO *bio = opened();

    ck_assert(mac_passphrase == NULL ||
              PKCS12_set_mac(p12, mac_passphrase, -1, NULL, 0, 2, EVP_sha256()) == 1);
    ck_assert_int_eq(i2d_PKCS12_bio(bio, p12), 1);
    BIO_free(bio);
    PKCS12_free(p12);
    X509_free(x509);
}

START_TEST(pkcs12_asks_only_for_a_passphrase_that_it_needs)
{
    write_pkcs12(NULL, NULL);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    write_pkcs12("", "");
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    ck_assert_uint_eq(asked, 0);
    passphrase = RIGHT;
    write_pkcs12(RIGHT, NULL);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    write_pkcs12(RIGHT, "");
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    ck_assert_uint_eq(asked, 2);
}
END_TEST

START_TEST(pkcs12_names_a_second_passphrase_and_unknown_algorithms)
{
    passphrase = RIGHT;
    write_pkcs12("another", RIGHT);
    refuses(QH_EPIN, "has another one");
    write_pkcs12(RIGHT, RIGHT);
    change(OID_SHA256, 99);
    refuses(QH_EUNSUPPORTED, "its MAC uses 2.16.840.1.101.3.4.2.99");
    write_pkcs12(RIGHT, NULL);
    change(OID_AES, 99);
    refuses(QH_EUNSUPPORTED, "2.16.840.1.101.3.4.1.99");
    change(OID_AES, 98); /* of the certificate, which comes first */
    refuses(QH_EUNSUPPORTED, "2.16.840.1.101.3.4.1.98");
}
END_TEST

/* ---- PKCS#8 ---- */

/* Write any bytes as an encrypted key, in DER. */
static void write_encrypted(const void *der, size_t size, const char *secret)
{
    X509_ALGOR *scheme = PKCS5_pbe2_set(EVP_aes_256_cbc(), 2, NULL, 0), *own_scheme;
    X509_SIG *sealed = X509_SIG_new();
    ASN1_OCTET_STRING *data;
    uint8_t *bytes = NULL;
    BIO *bio = opened();
    int length = 0;

    ck_assert_ptr_nonnull(
        PKCS12_pbe_crypt(scheme, secret, (int)strlen(secret), der, (int)size, &bytes, &length, 1));
    X509_SIG_getm(sealed, &own_scheme, &data);
    ck_assert_int_eq(X509_ALGOR_copy(own_scheme, scheme), 1);
    ASN1_STRING_set0(data, bytes, length);
    ck_assert_int_eq(i2d_PKCS8_bio(bio, sealed), 1);
    BIO_free(bio);
    X509_SIG_free(sealed);
    X509_ALGOR_free(scheme);
}

/* Encrypt the PKCS#8 of a post-quantum key whose bytes are zero. NIST's OID ends with @arc and
 * @last. A seed has @tag; 0: the key has no seed. */
static void write_post_quantum(uint8_t arc, uint8_t last, uint8_t tag, size_t size)
{
    static const uint8_t zeroes[64];
    const uint8_t oid[] = {0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, arc, last};
    uint8_t room[128];
    struct der_writer writer;
    size_t whole, algorithm;

    der_writer_init(&writer, room, sizeof room);
    whole = der_mark(&writer);
    der_write_raw(&writer, (struct bytes){zeroes, size});
    if (tag != 0) {
        der_wrap(&writer, tag, whole);
    }
    der_wrap(&writer, DER_OCTET_STRING, whole);
    algorithm = der_mark(&writer);
    der_write(&writer, DER_OID, (struct bytes){oid, sizeof oid});
    der_wrap(&writer, DER_SEQUENCE, algorithm);
    der_write(&writer, DER_INTEGER, (struct bytes){zeroes, 1});
    der_wrap(&writer, DER_SEQUENCE, whole);
    write_encrypted(der_written(&writer).base, der_written(&writer).size, RIGHT);
}

static void is_read_or_named(CK_KEY_TYPE key_type, const char *name)
{
    if (key_pq_available()) {
        parses(CKO_PRIVATE_KEY, key_type);
    } else {
        refuses(QH_EUNSUPPORTED, name);
    }
}

START_TEST(encrypted_post_quantum_keys_are_read_or_named)
{
    passphrase = RIGHT;
    write_post_quantum(3, 18, 0x80, 32);
    is_read_or_named(CKK_ML_DSA, "(ML-DSA-65), which needs OpenSSL 3.5");
    write_post_quantum(4, 2, 0x80, 64);
    is_read_or_named(CKK_ML_KEM, "(ML-KEM-768), which needs OpenSSL 3.5");
    write_post_quantum(3, 21, 0, 64);
    /* Zeroes are no valid pair, which only OpenSSL 3.5 can see. */
    refuses(key_pq_available() ? QH_EMALFORMED : QH_EUNSUPPORTED,
            key_pq_available() ? "do not belong together" : "SLH-DSA-SHA2-128f");
    write_post_quantum(3, 99, 0, 32);
    refuses(QH_EKEYTYPE, "type 2.16.840.1.101.3.4.3.99");
    passphrase = "wrong";
    refuses(QH_EPIN, "passphrase is wrong");
}
END_TEST

/* An Ed25519 key in PKCS#8 of version 2, with a public key that the import does not need. */
static const uint8_t version_2[83] = {0x30, 0x51, 0x02, 0x01, 0x01, 0x30, 0x05, 0x06,        0x03,
                                      0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20, [48] = 0x81, 0x21};

START_TEST(encrypted_pkcs8_may_have_version_2_or_an_empty_passphrase)
{
    write_encrypted(version_2, sizeof version_2, "");
    parses(CKO_PRIVATE_KEY, CKK_EC_EDWARDS);
    ck_assert_uint_eq(asked, 0);
    write_encrypted(version_2, sizeof version_2, RIGHT);
    passphrase = RIGHT;
    parses(CKO_PRIVATE_KEY, CKK_EC_EDWARDS);
}
END_TEST

START_TEST(an_unknown_scheme_is_named_before_anybody_is_asked)
{
    static const struct {
        const char *oid;
        uint8_t last;
        const char *name;
    } all[] = {{OID_AES, 99, "2.16.840.1.101.3.4.1.99"},
               {OID_AES, 46, "aes-256-gcm"},
               {OID_HMAC, 99, "1.2.840.113549.2.99"},
               {OID_PBKDF2, 99, "1.2.840.113549.1.5.99"},
               {"\xf7\x0d\x01\x05\x0d", 98, "1.2.840.113549.1.5.98"}};

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        write_encrypted(version_2, sizeof version_2, RIGHT);
        change(all[i].oid, all[i].last);
        refuses(QH_EUNSUPPORTED, all[i].name);
    }
    ck_assert_uint_eq(asked, 0);
}
END_TEST

START_TEST(an_unknown_curve_is_named)
{
    EVP_PKEY *pkey = make("EC", "P-256");
    int (*const writers[])(BIO *, const EVP_PKEY *) = {i2d_PrivateKey_bio, i2d_PUBKEY_bio,
                                                       i2d_PKCS8PrivateKeyInfo_bio};

    for (size_t i = 0; i < sizeof writers / sizeof writers[0]; i++) {
        BIO *bio = opened();

        ck_assert_int_eq(writers[i](bio, pkey), 1);
        BIO_free(bio);
        change(OID_P256, 99);
        refuses(QH_ECURVE, "its curve is 1.2.840.10045.3.1.99");
    }
    EVP_PKEY_free(pkey);
}
END_TEST

/* ---- PEM ---- */

static void write_traditional(EVP_PKEY *pkey, const char *after)
{
    BIO *bio = opened();

    ck_assert_int_eq(PEM_write_bio_PrivateKey_traditional(bio, pkey, EVP_aes_128_cbc(),
                                                          (const uint8_t *)RIGHT, sizeof RIGHT - 1,
                                                          NULL, NULL),
                     1);
    (void)BIO_puts(bio, after);
    BIO_free(bio);
}

START_TEST(traditional_pem_blames_the_passphrase_only_if_it_is_wrong)
{
    EVP_PKEY *pkey = make("EC", "P-384");

    write_traditional(pkey, "");
    passphrase = "wrong";
    refuses(QH_EPIN, "passphrase is wrong");
    passphrase = RIGHT;
    parses(CKO_PRIVATE_KEY, CKK_EC);
    is_key(pkey);
    change("AES-128-CBC", 'X');
    refuses(QH_EUNSUPPORTED, "AES-128-CBX");
    write_traditional(pkey, "-----BEGIN CERTIFICATE-----\nAAEC\n-----END CERTIFICATE-----\n");
    refuses(QH_EMALFORMED, "block CERTIFICATE is damaged");
    EVP_PKEY_free(pkey);
}
END_TEST

START_TEST(quoted_blocks_become_clean_pem)
{
    static const char mail[] =
        "Hello\r\n> -----BEGIN A-----\r\n>\u00a0AA\r\n> EC\r\n> -----END A-----";
    static const char clean[] = "-----BEGIN A-----\nAAEC\n-----END A-----\n";
    SECRET_SCOPED struct secret *content = NULL;
    SECRET_SCOPED struct secret *pem = NULL;

    ck_assert_int_eq(secret_from(mail, sizeof mail - 1, &content), QH_OK);
    ck_assert_int_eq(keytext_clean(content, &pem), QH_OK);
    ck_assert_uint_eq(secret_size(pem), sizeof clean - 1);
    ck_assert_mem_eq(secret_view(pem), clean, sizeof clean - 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("keyfile_causes");
    TCase *tcase = tcase_create("keyfile_causes");

    tcase_add_unchecked_fixture(tcase, make_rsa, NULL);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, pbmac1_is_checked);
    tcase_add_test(tcase, pbmac1_has_limits_and_known_algorithms);
    tcase_add_test(tcase, pkcs12_asks_only_for_a_passphrase_that_it_needs);
    tcase_add_test(tcase, pkcs12_names_a_second_passphrase_and_unknown_algorithms);
    tcase_add_test(tcase, encrypted_post_quantum_keys_are_read_or_named);
    tcase_add_test(tcase, encrypted_pkcs8_may_have_version_2_or_an_empty_passphrase);
    tcase_add_test(tcase, an_unknown_scheme_is_named_before_anybody_is_asked);
    tcase_add_test(tcase, an_unknown_curve_is_named);
    tcase_add_test(tcase, traditional_pem_blames_the_passphrase_only_if_it_is_wrong);
    tcase_add_test(tcase, quoted_blocks_become_clean_pem);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
