/* Tests Triple DES with NIST's known answers and OpenSSL's ciphertexts, and that it creates nothing
 * new. */
#include "crypto/key/des.h"
#include "tests/unit/fixture/crypto_fixture.h"

/* NIST SP 800-67, appendix B.1. */
#define KEY "0123456789abcdef23456789abcdef01456789abcdef0123"
#define PLAIN          \
    "5468652071756663" \
    "6b2062726f776e20" \
    "666f78206a756d70"
#define ENCRYPTED      \
    "a826fd8ce53b855f" \
    "cce21c8112256fe6" \
    "68d5c05dd9b6b900"
#define IV "1234567890abcdef"

/* The example values for SP 800-38B. */
#define MAC_KEY "8aa83bf8cbda10620bc1bf19fbb6cd58bc313d4a371ca8b5"
static const struct {
    const char *data, *mac;
} macs[] = {
    {"", "b7a688e122ffaf95"},
    {"6bc1bee22e409f96", "8e8f293136283797"},
    {"6bc1bee22e409f96e93d7e117393172aae2d8a57", "743ddbe0ce2dc2ed"},
    {"6bc1bee22e409f96e93d7e117393172aae2d8a571e03ac9c9eb76fac45af8e51", "33e6b1092400eae5"},
};

static uint8_t out[FIXTURE_ROOM];
static size_t out_size;

static enum qh_err decrypt(struct key *key, CK_MECHANISM_TYPE type, struct bytes data, size_t room)
{
    struct mech_params params = {.type = type};

    if (type != CKM_DES3_ECB) {
        params.iv = hex(IV);
    }
    return mech_decrypt(key, &params, data, out, room, &out_size);
}

START_TEST(ecb_opens_the_example_of_sp_800_67)
{
    struct key *key = secret_key(CKK_DES3, hex(KEY));

    for (unsigned i = 0; i < 2; i++) { /* the context is used again */
        assert_ok(decrypt(key, CKM_DES3_ECB, hex(ENCRYPTED), sizeof out));
        assert_bytes(whole(out, out_size), hex(PLAIN));
    }
    ck_assert_int_eq(decrypt(key, CKM_DES3_ECB, hex(ENCRYPTED), 23), QH_EROOM);
    ck_assert_int_eq(decrypt(key, CKM_DES3_ECB, whole(out, 23), sizeof out), QH_ECIPHERTEXTSIZE);
    key_free(key);
}
END_TEST

/* @data of @size bytes, encrypted by OpenSSL. */
static struct bytes encrypted(const uint8_t *data, size_t size, bool padded, uint8_t room[256])
{
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    int first = 0, last = 0;

    ck_assert_int_eq(EVP_EncryptInit_ex(ctx, EVP_des_ede3_cbc(), NULL, hex(KEY).base, hex(IV).base),
                     1);
    ck_assert_int_eq(EVP_CIPHER_CTX_set_padding(ctx, padded), 1);
    ck_assert_int_eq(EVP_EncryptUpdate(ctx, room, &first, data, (int)size), 1);
    ck_assert_int_eq(EVP_EncryptFinal_ex(ctx, room + first, &last), 1);
    EVP_CIPHER_CTX_free(ctx);
    return whole(room, (size_t)(first + last));
}

START_TEST(cbc_opens_what_openssl_has_encrypted)
{
    struct key *key = secret_key(CKK_DES3, hex(KEY));
    uint8_t data[40], room[256];

    for (size_t i = 0; i < sizeof data; i++) {
        data[i] = (uint8_t)(i + 1);
    }
    for (size_t size = 0; size <= sizeof data; size++) {
        assert_ok(decrypt(key, CKM_DES3_CBC_PAD, encrypted(data, size, true, room), size));
        assert_bytes(whole(out, out_size), whole(data, size));
        if (size % 8 == 0) {
            assert_ok(decrypt(key, CKM_DES3_CBC, encrypted(data, size, false, room), size));
            assert_bytes(whole(out, out_size), whole(data, size));
        }
        if (size > 0) {
            ck_assert_int_eq(
                decrypt(key, CKM_DES3_CBC_PAD, encrypted(data, size, true, room), size - 1),
                QH_EROOM);
        }
    }
    key_free(key);
}
END_TEST

START_TEST(wrong_padding_and_wrong_sizes_are_refused)
{
    static const char *const bad[] = {"0102030405060700", "0102030405060709", "0102030405060202",
                                      "0102030405010302", "ffffffffffffffff", "0808080808080708"};
    struct key *key = secret_key(CKK_DES3, hex(KEY));
    struct mech_params params = {.type = CKM_DES3_CBC, .iv = hex("00")};
    uint8_t room[256];

    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        bool good = i == 2; /* two bytes of 02 */

        ck_assert_int_eq(
            decrypt(key, CKM_DES3_CBC_PAD, encrypted(hex(bad[i]).base, 8, false, room), 8),
            good ? QH_OK : QH_ECIPHERTEXT);
    }
    ck_assert_int_eq(decrypt(key, CKM_DES3_CBC_PAD, hex(""), 8), QH_ECIPHERTEXTSIZE);
    ck_assert_int_eq(decrypt(key, CKM_DES3_CBC_PAD, hex("00"), 8), QH_ECIPHERTEXTSIZE);
    ck_assert_int_eq(mech_decrypt(key, &params, hex(PLAIN), out, sizeof out, &out_size),
                     QH_EPARAMETER);
    key_free(key);
}
END_TEST

START_TEST(keys_come_out_of_cbc)
{
    struct key *key = secret_key(CKK_DES3, hex(KEY));
    struct mech_params params = {.type = CKM_DES3_CBC, .iv = hex(IV)};
    struct secret *plain = NULL;
    uint8_t value[32] = {7, 7}, room[256];

    assert_ok(mech_unwrap(key, &params, encrypted(value, 32, false, room), &plain));
    assert_bytes(view(plain), whole(value, 32));
    secret_free(plain);
    params.type = CKM_DES3_CBC_PAD;
    assert_ok(mech_unwrap(key, &params, encrypted(value, 21, true, room), &plain));
    assert_bytes(view(plain), whole(value, 21));
    secret_free(plain);
    key_free(key);
}
END_TEST

START_TEST(cmac_verifies_the_examples_of_nist)
{
    struct key *key = secret_key(CKK_DES3, hex(MAC_KEY));
    struct mech_params params = {.type = CKM_DES3_CMAC};

    for (size_t i = 0; i < sizeof macs / sizeof macs[0]; i++) {
        assert_ok(mech_verify(key, &params, hex(macs[i].data), hex(macs[i].mac)));
        ck_assert_int_eq(mech_verify(key, &params, hex(macs[i].data), hex("b7a688e122ffaf94")),
                         QH_ESIGNATURE);
    }
    ck_assert_int_eq(mech_verify(key, &params, hex(""), hex("b7a688e122ffaf")), QH_ESIGNATURESIZE);
    key_free(key);
}
END_TEST

START_TEST(nothing_new_is_made)
{
    static const CK_MECHANISM_TYPE types[] = {CKM_DES3_ECB, CKM_DES3_CBC, CKM_DES3_CBC_PAD,
                                              CKM_DES3_CMAC};
    struct key *key = secret_key(CKK_DES3, hex(KEY));

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        struct mech_params params = {.type = types[i], .iv = hex(IV)};

        ck_assert_int_eq(mech_encrypt(key, &params, hex(PLAIN), out, sizeof out, &out_size),
                         QH_EMECHANISM);
        ck_assert_int_eq(mech_sign(key, &params, hex(PLAIN), out, sizeof out, &out_size),
                         QH_EMECHANISM);
        ck_assert_int_eq(mech_wrap(key, &params, hex(PLAIN), out, sizeof out, &out_size),
                         QH_EMECHANISM);
    }
    key_free(key);
}
END_TEST

START_TEST(a_key_has_24_bytes_of_odd_parity)
{
    struct key *key = NULL;
    uint8_t value[25], check[3];

    assert_ok(secret_setup());
    memset(value, 1, sizeof value);
    for (size_t size = 0; size <= sizeof value; size++) {
        ck_assert_int_eq(key_open(CKO_SECRET_KEY, CKK_DES3, whole(value, size), &key),
                         size == 24 ? QH_OK : QH_EKEYSIZE);
    }
    key_free(key);
    for (size_t i = 0; i < 24; i++) {
        value[i] = 0x80;
        assert_ok(key_open(CKO_SECRET_KEY, CKK_DES3, whole(value, 24), &key));
        key_free(key);
        value[i] = 3;
        ck_assert_int_eq(key_open(CKO_SECRET_KEY, CKK_DES3, whole(value, 24), &key), QH_EMALFORMED);
        des_key_set_parity(value, 24);
        ck_assert_uint_eq(value[i], 2);
        ck_assert(des_key_has_parity(whole(value, 24)));
        value[i] = 1;
    }
    /* With three equal parts triple DES is DES. */
    assert_ok(mech_check_value(CKK_DES3, whole(value, 24), check));
    assert_bytes(whole(check, 3), hex("8ca64d"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mech_des");
    TCase *tests = tcase_create("mech_des");

    tcase_add_test(tests, ecb_opens_the_example_of_sp_800_67);
    tcase_add_test(tests, cbc_opens_what_openssl_has_encrypted);
    tcase_add_test(tests, wrong_padding_and_wrong_sizes_are_refused);
    tcase_add_test(tests, keys_come_out_of_cbc);
    tcase_add_test(tests, cmac_verifies_the_examples_of_nist);
    tcase_add_test(tests, nothing_new_is_made);
    tcase_add_test(tests, a_key_has_24_bytes_of_odd_parity);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
