/* Tests the forms of access keys and their signing keys. Python's hmac and base64 have made the
 * expected values. */
#include "hsm/access_key.h"

#include <sodium.h>

#include "tests/unit/fixture/hsm_fixture.h"

static const uint8_t id[CREDENTIAL_ID_SIZE] = {1, 2, 3, 4, 0xfc, 0xfd, 0xfe, 0xff};

START_TEST(an_id_and_a_secret_have_the_forms_of_aws)
{
    SECRET_SCOPED struct secret *secret = NULL;
    char text[ACCESS_KEY_ID_LENGTH + 1];
    struct bytes made;

    ck_assert_int_eq(secret_setup(), QH_OK);
    access_key_id(id, text);
    ck_assert_str_eq(text, "QUADHSMAEBAGBH47X7P6");
    ck_assert_int_eq(access_key_secret_new(&secret), QH_OK);
    made = hsm_text((const char *)secret_view(secret));
    ck_assert(access_key_is_secret(made));
    ck_assert(!access_key_is_secret((struct bytes){made.base, made.size - 1}));
    secret_bytes(secret)[10] = 0xe9;
    ck_assert(!access_key_is_secret(made));
}
END_TEST

START_TEST(derive_gives_the_key_of_the_day_only_for_the_own_credential)
{
    static const struct {
        uint32_t day;
        const char *key;
    } known[] = {
        {20818, "c1f36a00c874c1b7600aabc4b86d4802f52c227fcc5f69a04d2f9983e9fe615a"}, /* 20261231 */
        {21243, "5257e8149f2d74abbac5e9627f7468909ec66e324b286bc49abad3ad53990482"}, /* 20280229 */
        {47541, "83dbaac26d99507cc7f79fbc8b24b132f04aa59e61adaf674938c1210a180aaa"}, /* 21000301 */
    };
    static const uint8_t other[CREDENTIAL_ID_SIZE];
    struct keyring *keyring = hsm_keyring(1);
    uint8_t sealed[ACCESS_KEY_SEALED_SIZE], key[ACCESS_KEY_SIGNING_SIZE];
    const struct bytes stored = {sealed, sizeof sealed}, region = hsm_text("eu-west-1");
    char hex[2 * sizeof key + 1];

    ck_assert_int_eq(access_key_seal(keyring, id,
                                     hsm_text("qhakAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"),
                                     sealed),
                     QH_OK);
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        ck_assert_int_eq(access_key_derive(keyring, id, stored, known[i].day, region, key), QH_OK);
        (void)sodium_bin2hex(hex, sizeof hex, key, sizeof key);
        ck_assert_str_eq(hex, known[i].key);
    }
    ck_assert_int_eq(access_key_derive(keyring, other, stored, 1, region, key), QH_ECORRUPT);
    keyring_free(keyring);
}
END_TEST

START_TEST(a_day_is_current_from_an_hour_before_it_to_an_hour_after)
{
    const uint64_t start_s = 20000 * UINT64_C(86400), end_s = start_s + 86400;

    ck_assert(!access_key_is_current(20000, start_s - ACCESS_KEY_MARGIN_S - 1));
    ck_assert(access_key_is_current(20000, start_s - ACCESS_KEY_MARGIN_S));
    ck_assert(access_key_is_current(20000, end_s + ACCESS_KEY_MARGIN_S - 1));
    ck_assert(!access_key_is_current(20000, end_s + ACCESS_KEY_MARGIN_S));
    ck_assert(!access_key_is_current(UINT32_MAX, start_s));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("access_key");
    TCase *tcase = tcase_create("access_key");

    tcase_add_test(tcase, an_id_and_a_secret_have_the_forms_of_aws);
    tcase_add_test(tcase, derive_gives_the_key_of_the_day_only_for_the_own_credential);
    tcase_add_test(tcase, a_day_is_current_from_an_hour_before_it_to_an_hour_after);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
