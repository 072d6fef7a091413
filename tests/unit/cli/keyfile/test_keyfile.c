/* Tests that key files from common tools are read back as the same key, in every text encoding.
 * Damaged, locked and unsupported files must be refused with advice. */
#include <openssl/core_names.h>

#include "tests/unit/fixture/keyfile_fixture.h"

START_TEST(rsa_is_read_in_every_form)
{
    BIO *bio = opened();

    ck_assert_int_eq(PEM_write_bio_PKCS8PrivateKey(bio, rsa, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
    bio = opened();
    ck_assert_int_eq(PEM_write_bio_PrivateKey_traditional(bio, rsa, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
    bio = opened();
    ck_assert_int_eq(i2d_PKCS8PrivateKey_bio(bio, rsa, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
    bio = opened();
    ck_assert_int_eq(i2d_PrivateKey_bio(bio, rsa), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
    ck_assert_uint_eq(asked, 0);
}
END_TEST

START_TEST(every_curve_is_read)
{
    static const struct {
        const char *type, *curve;
        CK_KEY_TYPE key_type;
    } all[] = {
        {"EC", "P-256", CKK_EC},
        {"EC", "P-384", CKK_EC},
        {"EC", "P-521", CKK_EC},
        {"EC", "secp256k1", CKK_EC},
        {"ED25519", NULL, CKK_EC_EDWARDS},
        {"ED448", NULL, CKK_EC_EDWARDS},
        {"X25519", NULL, CKK_EC_MONTGOMERY},
        {"X448", NULL, CKK_EC_MONTGOMERY},
    };

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        EVP_PKEY *pkey = make(all[i].type, all[i].curve);
        BIO *bio = opened();

        ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, pkey, NULL, NULL, 0, NULL, NULL), 1);
        BIO_free(bio);
        parses(CKO_PRIVATE_KEY, all[i].key_type);
        is_key(pkey);
        bio = opened();
        ck_assert_int_eq(PEM_write_bio_PUBKEY(bio, pkey), 1);
        BIO_free(bio);
        parses(CKO_PUBLIC_KEY, all[i].key_type);
        ck_assert_ptr_null(file.keys[0].material);
        EVP_PKEY_free(pkey);
    }
}
END_TEST

START_TEST(ec_key_with_a_compressed_point_and_parameters_before_it_is_read)
{
    EVP_PKEY *pkey = make("EC", "P-256");
    BIO *bio = opened();

    ck_assert_int_eq(EVP_PKEY_set_utf8_string_param(pkey, "point-format", "compressed"), 1);
    ck_assert_int_gt(BIO_puts(bio, "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n"
                                   "-----END EC PARAMETERS-----\n"),
                     0);
    ck_assert_int_eq(PEM_write_bio_PrivateKey_traditional(bio, pkey, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_EC);
    is_key(pkey);
    ck_assert_uint_eq(file.keys[0].public.ec_point.size, 67);
    EVP_PKEY_free(pkey);
}
END_TEST

static void write_encrypted(void)
{
    BIO *bio = opened();

    ck_assert_int_eq(
        PEM_write_bio_PKCS8PrivateKey(bio, rsa, EVP_aes_256_cbc(), "open sesame", 11, NULL, NULL),
        1);
    BIO_free(bio);
}

START_TEST(encrypted_file_asks_for_its_passphrase_once)
{
    BIO *bio;

    write_encrypted();
    passphrase = "open sesame";
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
    ck_assert_uint_eq(asked, 1);
    bio = opened();
    ck_assert_int_eq(
        i2d_PKCS8PrivateKey_bio(bio, rsa, EVP_aes_256_cbc(), "open sesame", 11, NULL, NULL), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    ck_assert_uint_eq(asked, 2);
    passphrase = "wrong";
    refuses(QH_EPIN, "--passphrase-file");
    ck_assert_uint_eq(asked, 3);
    passphrase = NULL;
    refuses(QH_EINVAL, "nobody to ask");
    ck_assert_uint_eq(asked, 4);
}
END_TEST

START_TEST(pkcs12_gives_the_key_and_all_certificates)
{
    EVP_PKEY *ca_key = make("EC", "P-256");
    X509 *ca = certify(ca_key, "An issuer", ca_key);
    X509 *leaf = certify(rsa, "server.example", ca_key);
    STACK_OF(X509) *others = sk_X509_new_null();
    PKCS12 *p12;
    BIO *bio = opened();

    ck_assert_int_eq(sk_X509_push(others, ca), 1);
    p12 = PKCS12_create("p12 pass", "friendly", rsa, leaf, others, 0, 0, 100, 100, 0);
    ck_assert_int_eq(i2d_PKCS12_bio(bio, p12), 1);
    BIO_free(bio);
    passphrase = "p12 pass";
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
    ck_assert_uint_eq(file.certificate_count, 2);
    for (unsigned i = 0; i < 2; i++) {
        const struct keyfile_certificate *certificate = &file.certificates[i];

        ck_assert_str_eq(certificate->name, certificate->key == 0 ? "server.example" : "An issuer");
        ck_assert_uint_eq(certificate->serial.size, 3);
        ck_assert_mem_eq(certificate->serial.base, "\x02\x01\x4d", 3);
    }
    ck_assert_str_eq(file.keys[0].name, "friendly");
    ck_assert_uint_ne(file.certificates[0].key, file.certificates[1].key);
    passphrase = "no";
    refuses(QH_EPIN, "wrong");
    PKCS12_free(p12);
    sk_X509_free(others);
    X509_free(leaf);
    X509_free(ca);
    EVP_PKEY_free(ca_key);
}
END_TEST

START_TEST(certificate_alone_has_the_id_that_its_key_would_have)
{
    X509 *x509 = certify(rsa, "alone", rsa);
    BIO *bio = opened();
    uint8_t id[KEY_ID_SIZE];

    ck_assert_int_eq(PEM_write_bio_X509(bio, x509), 1);
    BIO_free(bio);
    parses_certificates(1);
    ck_assert_uint_eq(file.certificates[0].key, KEYFILE_NO_KEY);
    memcpy(id, file.certificates[0].id, sizeof(id));
    bio = opened();
    ck_assert_int_eq(PEM_write_bio_PUBKEY(bio, rsa), 1);
    BIO_free(bio);
    parses(CKO_PUBLIC_KEY, CKK_RSA);
    ck_assert_mem_eq(file.keys[0].id, id, sizeof(id));
    X509_free(x509);
}
END_TEST

START_TEST(seventeen_certificates_are_too_many_for_a_file)
{
    X509 *x509 = certify(rsa, "again", rsa);

    for (unsigned count = KEYFILE_CERTIFICATES_MAX; count <= KEYFILE_CERTIFICATES_MAX + 1;
         count++) {
        BIO *bio = opened();

        for (unsigned i = 0; i < count; i++) {
            ck_assert_int_eq(PEM_write_bio_X509(bio, x509), 1);
        }
        BIO_free(bio);
        if (count <= KEYFILE_CERTIFICATES_MAX) {
            parses_certificates(count);
        } else {
            refuses(QH_ELIMIT, "at most 16");
        }
    }
    X509_free(x509);
}
END_TEST

/* The partition decides whether the key may be imported. */
START_TEST(an_rsa_key_of_1024_bits_is_read_and_tried)
{
    EVP_PKEY *small = EVP_RSA_gen(1024);
    BIO *bio = opened();

    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, small, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(small);
    EVP_PKEY_free(small);
}
END_TEST

/* Checks that a key, its public half and its certificate are read, with @curve named or
 * explicit. */
static void comes(const char *curve, const char *encoding)
{
    EVP_PKEY *pkey = make("EC", curve);
    X509 *x509;
    BIO *bio;

    ck_assert_int_eq(EVP_PKEY_set_utf8_string_param(pkey, OSSL_PKEY_PARAM_EC_ENCODING, encoding),
                     1);
    x509 = certify(pkey, "shop", pkey);
    bio = opened();
    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, pkey, NULL, NULL, 0, NULL, NULL), 1);
    ck_assert_int_eq(PEM_write_bio_X509(bio, x509), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_EC);
    is_key(pkey);
    ck_assert_uint_eq(file.keys[0].public.ec_params.base[0], 0x06); /* a name */
    ck_assert_uint_eq(file.certificate_count, 1);
    ck_assert_uint_eq(file.certificates[0].key, 0);
    bio = opened();
    ck_assert_int_eq(PEM_write_bio_PrivateKey_traditional(bio, pkey, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_EC);
    is_key(pkey);
    bio = opened();
    ck_assert_int_eq(PEM_write_bio_PUBKEY(bio, pkey), 1);
    BIO_free(bio);
    parses(CKO_PUBLIC_KEY, CKK_EC);
    X509_free(x509);
    EVP_PKEY_free(pkey);
}

START_TEST(curves_come_by_their_names_and_by_their_numbers)
{
    static const char *const curves[] = {"secp224r1", "prime256v1", "brainpoolP256r1",
                                         "brainpoolP320t1", "brainpoolP512r1"};

    for (size_t i = 0; i < sizeof(curves) / sizeof(curves[0]); i++) {
        comes(curves[i], OSSL_PKEY_EC_ENCODING_GROUP);
        comes(curves[i], OSSL_PKEY_EC_ENCODING_EXPLICIT);
    }
}
END_TEST

/* Checks that the key is refused with another generator, as PEM and as DER. */
static void refuses_changed(const uint8_t *der, int size, const char *pem_label)
{
    /* The end of the x coordinate of P-256's generator. */
    static const uint8_t generator[] = {0xf4, 0xa1, 0x39, 0x45, 0xd8, 0x98, 0xc2, 0x96};
    uint8_t *copy = memcpy(malloc((size_t)size), der, (size_t)size);
    uint8_t *at = memmem(copy, (size_t)size, generator, sizeof(generator));
    BIO *bio = opened();

    ck_assert_ptr_nonnull(at);
    at[7] ^= 1;
    ck_assert_int_gt(PEM_write_bio(bio, pem_label, "", copy, size), 0);
    BIO_free(bio);
    refuses(QH_ECURVE, "do not trust this file");
    write_bytes(copy, (size_t)size);
    refuses(QH_ECURVE, "do not trust this file");
    free(copy);
}

START_TEST(a_curve_with_another_generator_is_refused)
{
    EVP_PKEY *pkey = make("EC", "prime256v1");
    PKCS8_PRIV_KEY_INFO *info;
    uint8_t *der = NULL;
    X509 *x509;
    int size;

    ck_assert_int_eq(EVP_PKEY_set_utf8_string_param(pkey, OSSL_PKEY_PARAM_EC_ENCODING,
                                                    OSSL_PKEY_EC_ENCODING_EXPLICIT),
                     1);
    x509 = certify(pkey, "shop", pkey);
    size = i2d_X509(x509, &der);
    refuses_changed(der, size, "CERTIFICATE");
    OPENSSL_free(der);
    der = NULL;
    size = i2d_PUBKEY(pkey, &der);
    refuses_changed(der, size, "PUBLIC KEY");
    OPENSSL_free(der);
    der = NULL;
    info = EVP_PKEY2PKCS8(pkey);
    size = i2d_PKCS8_PRIV_KEY_INFO(info, &der);
    refuses_changed(der, size, "PRIVATE KEY");
    OPENSSL_free(der);
    PKCS8_PRIV_KEY_INFO_free(info);
    X509_free(x509);
    EVP_PKEY_free(pkey);
}
END_TEST

START_TEST(secrets_of_triple_des_get_their_parity)
{
    static const uint8_t raw[24] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};
    static const uint8_t first[8] = {1, 1, 2, 2, 4, 4, 7, 7};

    for (size_t size = 8; size <= 24; size += 8) {
        struct secret *content;
        enum qh_err err;

        ck_assert_int_eq(secret_from(raw, size, &content), QH_OK);
        err = keyfile_secret(content, CKK_DES3, KEYFILE_FORMAT_NONE, &file, detail);
        secret_free(content);
        ck_assert_int_eq(err, size == 8 ? QH_EKEYSIZE : QH_OK);
        if (err == QH_OK) {
            ck_assert_uint_eq(secret_size(file.keys[0].material), 24);
            ck_assert_mem_eq(secret_view(file.keys[0].material), first, 8);
            ck_assert(memcmp(secret_view(file.keys[0].material) + 16, first, 8) == 0 || size == 24);
        }
        keyfile_close(&file);
    }
}
END_TEST

START_TEST(keys_that_we_do_not_take_are_refused_with_what_we_take)
{
    EVP_PKEY *small = EVP_RSA_gen(1016);
    EVP_PKEY *other = make("EC", "secp192k1");
    BIO *bio = opened();

    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, small, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    refuses(QH_EKEYSIZE, "2048 to 8192");
    bio = opened();
    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, other, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    refuses(QH_ECURVE, "P-256");
    EVP_PKEY_free(small);
    EVP_PKEY_free(other);
}
END_TEST

/* Corrupts the last byte of a number in the DER of the RSA key. */
static void spoil(uint8_t *der, size_t size, const char *name)
{
    uint8_t bytes[512];
    BIGNUM *number = NULL;
    uint8_t *at;
    int length;

    ck_assert_int_eq(EVP_PKEY_get_bn_param(rsa, name, &number), 1);
    length = BN_bn2bin(number, bytes);
    at = memmem(der, size, bytes, (size_t)length);
    ck_assert_ptr_nonnull(at);
    at[length - 1] ^= 2;
    BN_free(number);
}

START_TEST(rsa_key_whose_signatures_do_not_verify_is_refused)
{
    uint8_t *der = NULL;
    int size = i2d_PrivateKey(rsa, &der);

    ck_assert_int_gt(size, 0);
    spoil(der, (size_t)size, "d");
    spoil(der, (size_t)size, "rsa-exponent1");
    write_bytes(der, (size_t)size);
    refuses(QH_EMALFORMED, "do not belong together");
    OPENSSL_free(der);
}
END_TEST

START_TEST(damaged_or_keyless_files_are_refused)
{
    uint8_t *der = NULL;
    int size = i2d_PrivateKey(rsa, &der);

    write_bytes("not a key\n", 10);
    refuses(QH_EMALFORMED, "--secret");
    /* This is PKCS#7 signed data without content. */
    write_bytes("\x30\x0b\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02", 13);
    refuses(QH_EMALFORMED, "certificate");
    write_bytes("-----BEGIN PRIVATE KEY-----\nMIIB", 32);
    refuses(QH_EMALFORMED, "damaged");
    for (int cut = 1; cut < size; cut += size / 16) {
        write_bytes(der, (size_t)cut);
        refuses(QH_EMALFORMED, "damaged");
    }
    OPENSSL_free(der);
}
END_TEST

START_TEST(files_are_bounded_before_they_are_parsed)
{
    static uint8_t much[KEYFILE_SIZE_MAX + 1];
    struct secret *content = NULL;

    write_bytes(much, KEYFILE_SIZE_MAX);
    ck_assert_int_eq(keyfile_read(path, &content, detail), QH_OK);
    ck_assert_uint_eq(secret_size(content), KEYFILE_SIZE_MAX);
    secret_free(content);
    write_bytes(much, KEYFILE_SIZE_MAX + 1);
    refuses(QH_ELIMIT, "65536");
    write_bytes(much, 0);
    refuses(QH_EINVAL, "empty");
    ck_assert_int_eq(unlink(path), 0);
    refuses(QH_ENOTFOUND, "No such file");
    ck_assert_int_eq(mkdir(path, 0700), 0);
    refuses(QH_EINVAL, "directory");
    ck_assert_int_eq(rmdir(path), 0);
}
END_TEST

static enum qh_err secret_of(size_t size, CK_KEY_TYPE key_type)
{
    static uint8_t bytes[KEY_SECRET_SIZE_MAX + 1];
    struct secret *content = NULL;
    enum qh_err err;

    keyfile_close(&file);
    ck_assert_int_eq(secret_from(bytes, size, &content), QH_OK);
    err = keyfile_secret(content, key_type, KEYFILE_FORMAT_NONE, &file, detail);
    secret_free(content);
    return err;
}

START_TEST(raw_secrets_have_the_sizes_of_their_kind)
{
    ck_assert_int_eq(secret_of(16, CKK_AES), QH_OK);
    ck_assert_uint_eq(file.keys[0].object_class, CKO_SECRET_KEY);
    ck_assert_uint_eq(secret_size(file.keys[0].material), 16);
    ck_assert_int_eq(secret_of(24, CKK_AES), QH_OK);
    ck_assert_int_eq(secret_of(32, CKK_AES), QH_OK);
    ck_assert_int_eq(secret_of(33, CKK_AES), QH_EKEYSIZE);
    ck_assert_ptr_nonnull(strstr(detail, "newline"));
    ck_assert_int_eq(secret_of(15, CKK_AES), QH_EKEYSIZE);
    ck_assert_int_eq(secret_of(1, CKK_GENERIC_SECRET), QH_OK);
    ck_assert_int_eq(secret_of(KEY_SECRET_SIZE_MAX, CKK_GENERIC_SECRET), QH_OK);
    ck_assert_int_eq(secret_of(KEY_SECRET_SIZE_MAX + 1, CKK_GENERIC_SECRET), QH_EKEYSIZE);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("keyfile");
    TCase *tcase = tcase_create("keyfile");

    tcase_add_unchecked_fixture(tcase, make_rsa, NULL);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, rsa_is_read_in_every_form);
    tcase_add_test(tcase, every_curve_is_read);
    tcase_add_test(tcase, ec_key_with_a_compressed_point_and_parameters_before_it_is_read);
    tcase_add_test(tcase, encrypted_file_asks_for_its_passphrase_once);
    tcase_add_test(tcase, pkcs12_gives_the_key_and_all_certificates);
    tcase_add_test(tcase, certificate_alone_has_the_id_that_its_key_would_have);
    tcase_add_test(tcase, seventeen_certificates_are_too_many_for_a_file);
    tcase_add_test(tcase, an_rsa_key_of_1024_bits_is_read_and_tried);
    tcase_add_test(tcase, curves_come_by_their_names_and_by_their_numbers);
    tcase_add_test(tcase, a_curve_with_another_generator_is_refused);
    tcase_add_test(tcase, secrets_of_triple_des_get_their_parity);
    tcase_add_test(tcase, keys_that_we_do_not_take_are_refused_with_what_we_take);
    tcase_add_test(tcase, rsa_key_whose_signatures_do_not_verify_is_refused);
    tcase_add_test(tcase, damaged_or_keyless_files_are_refused);
    tcase_add_test(tcase, files_are_bounded_before_they_are_parsed);
    tcase_add_test(tcase, raw_secrets_have_the_sizes_of_their_kind);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
