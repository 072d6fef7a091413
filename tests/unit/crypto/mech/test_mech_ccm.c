/* Tests AES-CCM with the examples of NIST SP 800-38C and a vector of RFC 3610, its limits, and
 * tampering. */
#include "crypto/mech/mech.h"

#include "tests/unit/fixture/crypto_fixture.h"

#define KEY "404142434445464748494a4b4c4d4e4f"

static const struct {
    const char *key, *nonce, *aad, *plain, *encrypted;
    uint32_t tag_bits;
} known[] = {
    /* SP 800-38C, examples 1, 2 and 3. */
    {KEY, "10111213141516", "0001020304050607", "20212223", "7162015b4dac255d", 32},
    {KEY, "1011121314151617", "000102030405060708090a0b0c0d0e0f",
     "202122232425262728292a2b2c2d2e2f", "d2a1f0e051ea5f62081a7792073d593d1fc64fbfaccd", 48},
    {KEY, "101112131415161718191a1b", "000102030405060708090a0b0c0d0e0f10111213",
     "202122232425262728292a2b2c2d2e2f3031323334353637",
     "e3b201a9f5b71a7a9b1ceaeccd97e70b6176aad9a4428aa5484392fbc1b09951", 64},
    /* RFC 3610, 8, packet vector 1. */
    {"c0c1c2c3c4c5c6c7c8c9cacbcccdcecf", "00000003020100a0a1a2a3a4a5", "0001020304050607",
     "08090a0b0c0d0e0f101112131415161718191a1b1c1d1e",
     "588c979a61c663d2f066d0c2c0f989806d5f6b61dac38417e8d12cfdf926e0", 64},
};

static struct mech_params params_of(size_t row)
{
    return (struct mech_params){.type = CKM_AES_CCM,
                                .iv = hex(known[row].nonce),
                                .aad = hex(known[row].aad),
                                .tag_bits = known[row].tag_bits};
}

START_TEST(the_examples_of_the_standards_come_out_both_ways)
{
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        struct key *key = secret_key(CKK_AES, hex(known[i].key));
        struct mech_params params = params_of(i);
        struct bytes plain = hex(known[i].plain), encrypted = hex(known[i].encrypted);
        uint8_t out[64];
        size_t size;

        ck_assert_int_eq(mech_encrypt(key, &params, plain, out, encrypted.size - 1, &size),
                         QH_EROOM);
        assert_ok(mech_encrypt(key, &params, plain, out, encrypted.size, &size));
        assert_bytes(whole(out, size), encrypted);
        assert_ok(mech_decrypt(key, &params, encrypted, out, plain.size, &size));
        assert_bytes(whole(out, size), plain);
        key_free(key);
    }
}
END_TEST

START_TEST(whatever_was_changed_is_noticed_and_nothing_comes_out)
{
    struct key *key = secret_key(CKK_AES, hex(KEY));
    struct bytes encrypted = hex(known[1].encrypted);
    struct mech_params params = params_of(1);
    uint8_t changed[32], out[32], none[32] = {0};
    size_t size;

    for (size_t i = 0; i < encrypted.size; i++) {
        memcpy(changed, encrypted.base, encrypted.size);
        changed[i] ^= 0x80;
        memset(out, 0xa5, sizeof out);
        ck_assert_int_eq(
            mech_decrypt(key, &params, whole(changed, encrypted.size), out, sizeof out, &size),
            QH_ECIPHERTEXT);
        ck_assert_mem_eq(out, none, 16);
    }
    params.aad.size--;
    ck_assert_int_eq(mech_decrypt(key, &params, encrypted, out, sizeof out, &size), QH_ECIPHERTEXT);
    ck_assert_int_eq(mech_decrypt(key, &params, whole(out, 5), out, sizeof out, &size),
                     QH_ECIPHERTEXTSIZE);
    key_free(key);
}
END_TEST

START_TEST(no_data_at_all_has_a_tag)
{
    struct key *key = secret_key(CKK_AES, hex(KEY));
    struct mech_params params = params_of(2);
    uint8_t out[16];
    size_t size, back = 9;

    assert_ok(mech_encrypt(key, &params, whole(out, 0), out, sizeof out, &size));
    ck_assert_uint_eq(size, 8);
    assert_ok(mech_decrypt(key, &params, whole(out, size), NULL, 0, &back));
    ck_assert_uint_eq(back, 0);
    out[0] ^= 1;
    ck_assert_int_eq(mech_decrypt(key, &params, whole(out, size), NULL, 0, &back), QH_ECIPHERTEXT);
    key_free(key);
}
END_TEST

/* A nonce of 13 bytes leaves 2 for the size. */
START_TEST(parameters_have_their_limits)
{
    static uint8_t data[65536 + 1], out[sizeof data + 16];
    struct key *key = secret_key(CKK_AES, hex(KEY));
    struct mech_params params = params_of(3);
    size_t size;

    ck_assert(mech_is_ccm(7, 32, UINT64_MAX));
    ck_assert(!mech_is_ccm(6, 32, 0));
    ck_assert(mech_is_ccm(13, 128, 65535));
    ck_assert(!mech_is_ccm(13, 128, 65536));
    ck_assert(!mech_is_ccm(14, 128, 0));
    ck_assert(!mech_is_ccm(12, 16, 0));
    ck_assert(!mech_is_ccm(12, 40, 0));
    ck_assert(!mech_is_ccm(12, 144, 0));
    assert_ok(mech_encrypt(key, &params, whole(data, 65535), out, sizeof out, &size));
    ck_assert_int_eq(mech_encrypt(key, &params, whole(data, 65536), out, sizeof out, &size),
                     QH_EDATASIZE);
    params.tag_bits = 40;
    ck_assert_int_eq(mech_encrypt(key, &params, whole(data, 8), out, sizeof out, &size),
                     QH_EPARAMETER);
    key_free(key);
}
END_TEST

START_TEST(a_size_that_was_announced_is_kept)
{
    struct key *key = secret_key(CKK_AES, hex(KEY));
    struct bytes plain = hex(known[1].plain), encrypted = hex(known[1].encrypted);
    struct mech_params params = params_of(1);
    uint8_t out[32];
    size_t size;

    params.key_bits = 8 * 16;
    assert_ok(mech_encrypt(key, &params, plain, out, sizeof out, &size));
    assert_ok(mech_decrypt(key, &params, encrypted, out, sizeof out, &size));
    params.key_bits = 8 * 17;
    ck_assert_int_eq(mech_encrypt(key, &params, plain, out, sizeof out, &size), QH_EDATASIZE);
    ck_assert_int_eq(mech_decrypt(key, &params, encrypted, out, sizeof out, &size),
                     QH_ECIPHERTEXTSIZE);
    key_free(key);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mech_ccm");
    TCase *tests = tcase_create("mech_ccm");

    tcase_add_test(tests, the_examples_of_the_standards_come_out_both_ways);
    tcase_add_test(tests, whatever_was_changed_is_noticed_and_nothing_comes_out);
    tcase_add_test(tests, no_data_at_all_has_a_tag);
    tcase_add_test(tests, parameters_have_their_limits);
    tcase_add_test(tests, a_size_that_was_announced_is_kept);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
