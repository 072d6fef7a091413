/* Tests key files as people and other tools leave them: text altered in transit, old ciphers,
 * keystores, OpenSSH keys, and several objects in one file. */
#include "tests/unit/fixture/keyfile_fixture.h"

/* ---- the forms in which text travels ---- */

static char pem[4096]; /* of an EC key */
static size_t pem_size;
static EVP_PKEY *ec;

static void make_pem(void)
{
    BIO *bio = BIO_new(BIO_s_mem());
    char *text;

    ec = make("EC", "P-256");
    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, ec, NULL, NULL, 0, NULL, NULL), 1);
    pem_size = (size_t)BIO_get_mem_data(bio, &text);
    ck_assert_uint_lt(pem_size, sizeof(pem));
    memcpy(pem, text, pem_size);
    pem[pem_size] = '\0';
    BIO_free(bio);
}

/* The PEM text with @line instead of each line end, between @before and @after. */
static void travels(const char *before, const char *line, const char *after)
{
    BIO *bio = opened();

    (void)BIO_puts(bio, before);
    for (size_t i = 0; i < pem_size; i++) {
        (void)(pem[i] == '\n' ? BIO_puts(bio, line) : BIO_write(bio, &pem[i], 1));
    }
    (void)BIO_puts(bio, after);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_EC);
    is_key(ec);
}

START_TEST(text_is_read_as_editors_mails_and_configurations_leave_it)
{
    make_pem();
    travels("", "\n", "\n\n");
    travels("", "\r\n", "\r\n");
    travels("", "\r", "");
    travels("\xef\xbb\xbf", "\r\n", "");
    travels("my key:\n\n", "\n", "\nwith regards\n");
    travels("key: |\n    ", "\n    ", "");
    travels("> ", "\n> ", "");
    travels("{\"private_key\": \"", "\\n", "\"}\n");
    travels("{\"key\": \"\\u003e ", "\\u000D\\u000a\\u003E ", "\"}\\u00");
    travels("KEY='", " ", "'\n");
    travels("\"", "\",\n\"", "\"");
    EVP_PKEY_free(ec);
}
END_TEST

/* A word processor replaces the five dashes with long dashes. */
START_TEST(long_dashes_are_read)
{
    BIO *bio = opened();

    make_pem();
    for (const char *at = pem; *at != '\0'; at++) {
        (void)(at[0] == '-' && at[1] == '-' ? BIO_puts(bio, "\xe2\x80\x93")
                                            : BIO_write(bio, at, 1));
        at += at[0] == '-' && at[1] == '-';
    }
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_EC);
    is_key(ec);
    EVP_PKEY_free(ec);
}
END_TEST

START_TEST(utf16_is_read_with_and_without_a_mark)
{
    make_pem();
    for (unsigned form = 0; form < 4; form++) {
        bool big = form % 2 == 1;
        uint8_t mark[2] = {big ? 0xfe : 0xff, big ? 0xff : 0xfe};
        BIO *bio = opened();

        if (form >= 2) {
            ck_assert_int_eq(BIO_write(bio, mark, 2), 2);
        }
        for (size_t i = 0; i < pem_size; i++) {
            uint8_t unit[2] = {big ? 0 : (uint8_t)pem[i], big ? (uint8_t)pem[i] : 0};

            ck_assert_int_eq(BIO_write(bio, unit, 2), 2);
        }
        BIO_free(bio);
        parses(CKO_PRIVATE_KEY, CKK_EC);
        is_key(ec);
    }
    EVP_PKEY_free(ec);
}
END_TEST

START_TEST(base64_without_a_begin_line_is_read)
{
    const char *from;
    const char *to;

    make_pem();
    from = strchr(pem, '\n') + 1;
    to = strstr(from, "-----END");
    write_bytes(from, (size_t)(to - from));
    parses(CKO_PRIVATE_KEY, CKK_EC);
    is_key(ec);
    write_bytes(pem, (size_t)(to - pem));
    refuses(QH_EMALFORMED, "no END line");
    EVP_PKEY_free(ec);
}
END_TEST

/* ---- the forms of other tools ---- */

START_TEST(old_ciphers_of_windows_java_and_openssl_1_are_read)
{
    OSSL_PROVIDER *old = OSSL_PROVIDER_try_load(NULL, "legacy", 1);
    X509 *x509 = certify(rsa, "old", rsa);
    BIO *bio = opened();
    PKCS12 *p12;

    ck_assert_ptr_nonnull(old);
    p12 =
        PKCS12_create("open sesame", "old", rsa, x509, NULL, NID_pbe_WithSHA1And3_Key_TripleDES_CBC,
                      NID_pbe_WithSHA1And40BitRC2_CBC, 100, 100, 0);
    ck_assert_int_eq(i2d_PKCS12_bio(bio, p12), 1);
    BIO_free(bio);
    bio = BIO_new(BIO_s_mem());
    ck_assert_int_eq(PEM_write_bio_PrivateKey_traditional(bio, rsa, EVP_des_cbc(),
                                                          (const unsigned char *)"open sesame", 11,
                                                          NULL, NULL),
                     1);
    ck_assert_int_eq(OSSL_PROVIDER_unload(old), 1);
    passphrase = "open sesame";
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
    ck_assert_uint_eq(file.certificate_count, 1);
    {
        char *text;
        size_t size = (size_t)BIO_get_mem_data(bio, &text);

        write_bytes(text, size);
    }
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
    BIO_free(bio);
    PKCS12_free(p12);
    X509_free(x509);
}
END_TEST

/* A part of a PKCS#12 file with one key in clear. */
static PKCS7 *part_with(EVP_PKEY *pkey, const char *name)
{
    STACK_OF(PKCS12_SAFEBAG) *bags = NULL;
    PKCS12_SAFEBAG *bag = PKCS12_add_key(&bags, pkey, 0, 0, -1, NULL);
    PKCS7 *part;

    ck_assert_ptr_nonnull(bag);
    ck_assert_int_eq(PKCS12_add_friendlyname_utf8(bag, name, -1), 1);
    part = PKCS12_pack_p7data(bags);
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    return part;
}

START_TEST(a_keystore_with_two_keys_gives_both)
{
    EVP_PKEY *other = make("EC", "P-256");
    STACK_OF(PKCS7) *parts = sk_PKCS7_new_null();
    PKCS12 *p12;
    BIO *bio = opened();

    (void)sk_PKCS7_push(parts, part_with(rsa, "shop"));
    (void)sk_PKCS7_push(parts, part_with(other, "api"));
    p12 = PKCS12_add_safes(parts, 0);
    ck_assert_int_eq(PKCS12_set_mac(p12, "changeit", -1, NULL, 0, 0, NULL), 1);
    ck_assert_int_eq(i2d_PKCS12_bio(bio, p12), 1);
    BIO_free(bio);
    passphrase = "changeit";
    ck_assert_int_eq(parse(), QH_OK);
    ck_assert_uint_eq(file.key_count, 2);
    is_key(rsa);
    ck_assert_str_eq(file.keys[0].name, "shop");
    ck_assert_str_eq(file.keys[1].name, "api");
    ck_assert_uint_eq(file.keys[1].key_type, CKK_EC);
    PKCS12_free(p12);
    sk_PKCS7_pop_free(parts, PKCS7_free);
    EVP_PKEY_free(other);
}
END_TEST

/* RFC 8410, section 10.3: the example with the public key. */
START_TEST(pkcs8_of_version_2_is_read)
{
    static const char text[] = "-----BEGIN PRIVATE KEY-----\n"
                               "MHICAQEwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC\n"
                               "oB8wHQYKKoZIhvcNAQkJFDEPDA1DdXJkbGUgQ2hhaXJzgSEAGb9ECWmEzf6FQbrB\n"
                               "Z9w7lshQhqowtrbLDFw4rXAxZuE=\n"
                               "-----END PRIVATE KEY-----\n";

    write_bytes(text, sizeof(text) - 1);
    parses(CKO_PRIVATE_KEY, CKK_EC_EDWARDS);
    ck_assert_uint_eq(file.keys[0].public.spki.base[file.keys[0].public.spki.size - 1], 0xe1);
}
END_TEST

START_TEST(rsa_numbers_without_primes_are_completed)
{
    static const char *const names[] = {"d", "e", "n"};
    static const struct bytes zero = {(const uint8_t *)"", 1};
    uint8_t room[2048];
    struct der_writer writer;
    size_t mark;

    der_writer_init(&writer, room, sizeof(room));
    mark = der_mark(&writer);
    for (unsigned i = 0; i < 5; i++) {
        der_write(&writer, DER_INTEGER, zero);
    }
    for (unsigned i = 0; i < 3; i++) {
        uint8_t bytes[512];
        BIGNUM *number = NULL;

        ck_assert_int_eq(EVP_PKEY_get_bn_param(rsa, names[i], &number), 1);
        der_write_uint(&writer, (struct bytes){bytes, (size_t)BN_bn2bin(number, bytes)});
        BN_free(number);
    }
    der_write(&writer, DER_INTEGER, zero);
    der_wrap(&writer, DER_SEQUENCE, mark);
    ck_assert(!writer.failed);
    write_bytes(der_written(&writer).base, der_written(&writer).size);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
}
END_TEST

/* Made by ssh-keygen 9.2 for this test. */
START_TEST(keys_of_openssh_are_read)
{
    static const char ed25519[] =
        "-----BEGIN OPENSSH PRIVATE KEY-----\n"
        "b3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQAAAAAAAAABAAAAMwAAAAtzc2gtZW\n"
        "QyNTUxOQAAACCNGNSSkhT5c0geiTIFG5NLhh1PMT8qMW0rUkd+6nftcAAAAJBKAAcrSgAH\n"
        "KwAAAAtzc2gtZWQyNTUxOQAAACCNGNSSkhT5c0geiTIFG5NLhh1PMT8qMW0rUkd+6nftcA\n"
        "AAAEAt3pFL1WMi6nAYxUsaCibcAGZY7Mc8wJIESaLQzuXob40Y1JKSFPlzSB6JMgUbk0uG\n"
        "HU8xPyoxbStSR37qd+1wAAAABmRlcGxveQECAwQFBgc=\n"
        "-----END OPENSSH PRIVATE KEY-----\n";
    static const char ecdsa[] =
        "-----BEGIN OPENSSH PRIVATE KEY-----\n"
        "b3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQAAAAAAAAABAAAAaAAAABNlY2RzYS\n"
        "1zaGEyLW5pc3RwMjU2AAAACG5pc3RwMjU2AAAAQQRf34U364RQg3kkTCbCRYzJwmnIIdlk\n"
        "k4AD/YBkKbvVVK4jcji3CjSG8B/TRAVZN+HqkNzvzmTVTr8sBWfePYfcAAAAoP8yK2j/Mi\n"
        "toAAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBF/fhTfrhFCDeSRM\n"
        "JsJFjMnCacgh2WSTgAP9gGQpu9VUriNyOLcKNIbwH9NEBVk34eqQ3O/OZNVOvywFZ949h9\n"
        "wAAAAgSHMS+GneysdWZ1XVC8RAh+mH536K/QWHMQaxpFpZ+0UAAAADd2ViAQIDBAU=\n"
        "-----END OPENSSH PRIVATE KEY-----\n";
    static const char locked[] =
        "-----BEGIN OPENSSH PRIVATE KEY-----\n"
        "b3BlbnNzaC1rZXktdjEAAAAACmFlczI1Ni1jdHIAAAAGYmNyeXB0AAAAGAAAABD7aNxxfT\n"
        "meEaeYIyy7D+bnAAAAEAAAAAEAAAAzAAAAC3NzaC1lZDI1NTE5AAAAIDBsGUODxnhjGDgg\n"
        "gpF7QNBdcPnyMa95+lZ2mpmPc2xEAAAAkE1PwTpY730dj0xLl2jB4h08O/KQqnqa/Qz8mD\n"
        "d0nvrLjz7Y+q1T6dVL3zi/oIqy9slrxL9/C2nDgxVOhpToBW28dgaCOcotedsTG4K7LNIW\n"
        "XDW22F8Vo7/8nQAtdtclhBREt6cDrv+a+0Tp4Tzfx79RM6jjiqSPYqPRz85wmhC9iHwLYi\n"
        "ixxkpGW7lo48xTWQ==\n"
        "-----END OPENSSH PRIVATE KEY-----\n";

    write_bytes(ed25519, sizeof(ed25519) - 1);
    parses(CKO_PRIVATE_KEY, CKK_EC_EDWARDS);
    ck_assert_str_eq(file.keys[0].name, "deploy");
    write_bytes(ecdsa, sizeof(ecdsa) - 1);
    parses(CKO_PRIVATE_KEY, CKK_EC);
    ck_assert_str_eq(file.keys[0].name, "web");
    write_bytes(locked, sizeof(locked) - 1);
    refuses(QH_EUNSUPPORTED, "ssh-keygen -p");
    for (size_t cut = 60; cut < sizeof(ecdsa) - 60; cut += 37) {
        char damaged[sizeof(ecdsa)];

        memcpy(damaged, ecdsa, sizeof(damaged));
        damaged[cut] = damaged[cut] == 'A' ? 'B' : 'A';
        write_bytes(damaged, sizeof(damaged) - 1);
        (void)parse(); /* any result, but no read past the end */
    }
}
END_TEST

/* ---- several objects ---- */

START_TEST(both_halves_of_a_key_are_one_key)
{
    BIO *bio = opened();

    ck_assert_int_eq(PEM_write_bio_PUBKEY(bio, rsa), 1);
    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, rsa, NULL, NULL, 0, NULL, NULL), 1);
    ck_assert_int_eq(PEM_write_bio_PUBKEY(bio, rsa), 1);
    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, rsa, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    parses(CKO_PRIVATE_KEY, CKK_RSA);
    is_key(rsa);
}
END_TEST

START_TEST(certificate_request_is_named_and_left_out)
{
    EVP_PKEY *other = make("ED25519", NULL);
    X509_REQ *request = X509_REQ_new();
    BIO *bio = opened();

    ck_assert_int_eq(X509_REQ_set_pubkey(request, rsa), 1);
    ck_assert_int_gt(X509_REQ_sign(request, rsa, EVP_sha256()), 0);
    ck_assert_int_eq(PEM_write_bio_X509_REQ(bio, request), 1);
    BIO_free(bio);
    refuses(QH_EMALFORMED, "a certificate request");
    bio = opened();
    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, rsa, NULL, NULL, 0, NULL, NULL), 1);
    ck_assert_int_eq(PEM_write_bio_X509_REQ(bio, request), 1);
    ck_assert_int_eq(PEM_write_bio_PrivateKey(bio, other, NULL, NULL, 0, NULL, NULL), 1);
    BIO_free(bio);
    ck_assert_int_eq(parse(), QH_OK);
    ck_assert_uint_eq(file.key_count, 2);
    ck_assert_uint_eq(file.left_count, 1);
    ck_assert_str_eq(file.left[0], "a certificate request");
    X509_REQ_free(request);
    EVP_PKEY_free(other);
}
END_TEST

START_TEST(files_of_other_programs_are_refused_with_the_way)
{
    static const char putty[] = "PuTTY-User-Key-File-3: ssh-ed25519\nEncryption: none\n";
    static const char ssh[] = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGxk deploy\n";

    write_bytes(putty, sizeof(putty) - 1);
    refuses(QH_EMALFORMED, "puttygen");
    write_bytes(ssh, sizeof(ssh) - 1);
    refuses(QH_EMALFORMED, "openssl pkey -pubin -inform DER");
    write_bytes("ssh-rsa AAAA", 12);
    refuses(QH_EMALFORMED, "ssh-keygen -e");
    write_bytes("\xfe\xed\xfe\xed\0\0\0\2", 8);
    refuses(QH_EMALFORMED, "keytool -importkeystore");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("keyfile_forms");
    TCase *tcase = tcase_create("keyfile_forms");

    tcase_add_unchecked_fixture(tcase, make_rsa, NULL);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, text_is_read_as_editors_mails_and_configurations_leave_it);
    tcase_add_test(tcase, long_dashes_are_read);
    tcase_add_test(tcase, utf16_is_read_with_and_without_a_mark);
    tcase_add_test(tcase, base64_without_a_begin_line_is_read);
    tcase_add_test(tcase, old_ciphers_of_windows_java_and_openssl_1_are_read);
    tcase_add_test(tcase, a_keystore_with_two_keys_gives_both);
    tcase_add_test(tcase, pkcs8_of_version_2_is_read);
    tcase_add_test(tcase, rsa_numbers_without_primes_are_completed);
    tcase_add_test(tcase, keys_of_openssh_are_read);
    tcase_add_test(tcase, both_halves_of_a_key_are_one_key);
    tcase_add_test(tcase, certificate_request_is_named_and_left_out);
    tcase_add_test(tcase, files_of_other_programs_are_refused_with_the_way);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
