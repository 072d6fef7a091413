/* Tests the simple derivations with the examples of PKCS#11 and SP 800-38A, and with input that is
 * too short. */
#include "crypto/mech/mech.h"

#include "tests/unit/fixture/crypto_fixture.h"

static const struct known {
    CK_MECHANISM_TYPE type;
    const char *base, *data;
    uint32_t first_bit;
    size_t size;
    const char *value;
} known[] = {
    /* PKCS#11 3.0, "Miscellaneous simple key derivation mechanisms". */
    {CKM_CONCATENATE_BASE_AND_DATA, "01234567", "89abcdef", 0, 0, "0123456789abcdef"},
    {CKM_CONCATENATE_DATA_AND_BASE, "01234567", "89abcdef", 0, 0, "89abcdef01234567"},
    {CKM_XOR_BASE_AND_DATA, "01234567", "89abcdef", 0, 0, "88888888"},
    {CKM_EXTRACT_KEY_FROM_KEY, "329f84a9", "", 21, 2, "9526"},
    /* These rows take only the leading bytes, wrap around the end, or start at the beginning. */
    {CKM_CONCATENATE_BASE_AND_DATA, "01234567", "89abcdef", 0, 5, "0123456789"},
    {CKM_CONCATENATE_BASE_AND_DATA, "01234567", "", 0, 0, "01234567"},
    {CKM_XOR_BASE_AND_DATA, "01234567", "89ab", 0, 0, "8888"},
    {CKM_XOR_BASE_AND_DATA, "0123", "89abcdef", 0, 1, "88"},
    {CKM_EXTRACT_KEY_FROM_KEY, "329f84a9", "", 0, 4, "329f84a9"},
    {CKM_EXTRACT_KEY_FROM_KEY, "329f84a9", "", 31, 4, "994fc254"},
    {CKM_EXTRACT_KEY_FROM_KEY, "329f84a9", "", 16, 3, "84a932"},
};

static void assert_derives(struct key *key, const struct mech_params *params, size_t size,
                           struct bytes expected)
{
    struct secret *value;

    assert_ok(mech_derive(key, params, size, &value));
    assert_bytes(view(value), expected);
    secret_free(value);
}

static void assert_refused(struct key *key, const struct mech_params *params, size_t size,
                           enum qh_err err)
{
    struct secret *value = NULL;

    ck_assert_int_eq(mech_derive(key, params, size, &value), err);
    ck_assert_ptr_null(value);
}

START_TEST(the_examples_of_pkcs_11_come_out)
{
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        struct mech_params params = {.type = known[i].type,
                                     .shared_data = hex(known[i].data),
                                     .key_bits = known[i].first_bit};
        struct key *key = secret_key(CKK_GENERIC_SECRET, hex(known[i].base));

        assert_derives(key, &params, known[i].size, hex(known[i].value));
        key_free(key);
    }
}
END_TEST

START_TEST(a_second_key_follows_the_first)
{
    struct mech_params params = {.type = CKM_CONCATENATE_BASE_AND_KEY, .salt = hex("89abcdef")};
    struct key *key = secret_key(CKK_GENERIC_SECRET, hex("01234567"));

    assert_derives(key, &params, 0, hex("0123456789abcdef"));
    assert_derives(key, &params, 7, hex("0123456789abcd"));
    assert_refused(key, &params, 9, QH_EKEYSIZE);
    params.salt.size = 0;
    assert_refused(key, &params, 0, QH_EPARAMETER);
    key_free(key);
}
END_TEST

/* NIST SP 800-38A, F.1.1 and F.2.1. */
START_TEST(encrypted_data_is_a_key)
{
    struct key *key = secret_key(CKK_AES, hex("2b7e151628aed2a6abf7158809cf4f3c"));
    struct key *other = secret_key(CKK_GENERIC_SECRET, hex("2b7e151628aed2a6abf7158809cf4f3c"));
    struct mech_params params = {
        .type = CKM_AES_ECB_ENCRYPT_DATA,
        .iv = hex("000102030405060708090a0b0c0d0e0f"),
        .shared_data = hex("6bc1bee22e409f96e93d7e117393172aae2d8a571e03ac9c9eb76fac45af8e51")};

    assert_derives(key, &params, 0,
                   hex("3ad77bb40d7a3660a89ecaf32466ef97f5d3d58503b9699de785895a96fdbaaf"));
    assert_derives(key, &params, 16, hex("3ad77bb40d7a3660a89ecaf32466ef97"));
    assert_refused(key, &params, 33, QH_EKEYSIZE);
    assert_refused(other, &params, 16, QH_EKEYTYPE);
    params.type = CKM_AES_CBC_ENCRYPT_DATA;
    assert_derives(key, &params, 32,
                   hex("7649abac8119b246cee98e9b12e9197d5086cb9b507219ee95db113a917678b2"));
    params.iv.size = 15;
    assert_refused(key, &params, 16, QH_EPARAMETER);
    params.iv.size = 16;
    params.shared_data.size = 31;
    assert_refused(key, &params, 16, QH_EPARAMETER);
    params.shared_data.size = 0;
    assert_refused(key, &params, 0, QH_EPARAMETER);
    key_free(key);
    key_free(other);
}
END_TEST

START_TEST(no_more_comes_out_than_there_is)
{
    static uint8_t data[MECH_DERIVE_DATA_SIZE_MAX + 1], large[KEY_SECRET_SIZE_MAX];
    struct key *key = secret_key(CKK_GENERIC_SECRET, hex("01234567"));
    struct key *full = secret_key(CKK_GENERIC_SECRET, whole(large, sizeof large));
    struct mech_params params = {.type = CKM_CONCATENATE_BASE_AND_DATA, .shared_data = hex("89")};

    assert_refused(key, &params, 6, QH_EKEYSIZE);
    assert_refused(full, &params, 0, QH_EKEYSIZE);
    params.shared_data = whole(data, MECH_DERIVE_DATA_SIZE_MAX - 4);
    assert_derives(key, &params, 4, hex("01234567"));
    params.shared_data = whole(data, sizeof data);
    assert_refused(key, &params, 4, QH_EPARAMETER);
    params = (struct mech_params){.type = CKM_EXTRACT_KEY_FROM_KEY, .key_bits = 31};
    assert_refused(key, &params, 0, QH_EKEYSIZE);
    assert_refused(key, &params, 5, QH_EKEYSIZE);
    params.key_bits = 32;
    assert_refused(key, &params, 1, QH_EPARAMETER);
    params = (struct mech_params){.type = CKM_XOR_BASE_AND_DATA};
    assert_refused(key, &params, 0, QH_EPARAMETER);
    key_free(key);
    key_free(full);
}
END_TEST

START_TEST(a_key_that_lacks_bytes_of_its_base_is_known)
{
    struct mech_params params = {
        .type = CKM_CONCATENATE_BASE_AND_DATA, .shared_data = hex("89abcdef"), .salt = hex("8899")};

    ck_assert(!mech_cuts_base(&params, 4, 0));
    ck_assert(!mech_cuts_base(&params, 4, 4));
    ck_assert(mech_cuts_base(&params, 4, 3));
    params.type = CKM_CONCATENATE_DATA_AND_BASE;
    ck_assert(!mech_cuts_base(&params, 4, 8));
    ck_assert(mech_cuts_base(&params, 4, 7));
    params.type = CKM_CONCATENATE_BASE_AND_KEY;
    ck_assert(!mech_cuts_base(&params, 4, 6));
    ck_assert(mech_cuts_base(&params, 4, 5));
    params.type = CKM_XOR_BASE_AND_DATA;
    ck_assert(!mech_cuts_base(&params, 4, 0));
    ck_assert(mech_cuts_base(&params, 5, 0));
    ck_assert(mech_cuts_base(&params, 4, 3));
    params.type = CKM_EXTRACT_KEY_FROM_KEY;
    ck_assert(!mech_cuts_base(&params, 4, 4));
    ck_assert(mech_cuts_base(&params, 4, 3));
    ck_assert(!mech_copies_base(CKM_HKDF_DERIVE));
    ck_assert(!mech_copies_base(CKM_AES_ECB_ENCRYPT_DATA));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mech_simple");
    TCase *tests = tcase_create("mech_simple");

    tcase_add_test(tests, the_examples_of_pkcs_11_come_out);
    tcase_add_test(tests, a_second_key_follows_the_first);
    tcase_add_test(tests, encrypted_data_is_a_key);
    tcase_add_test(tests, no_more_comes_out_than_there_is);
    tcase_add_test(tests, a_key_that_lacks_bytes_of_its_base_is_known);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
