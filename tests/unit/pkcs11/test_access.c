/* Tests that the module reads an object again before it refuses from cached attributes. */
#include "tests/unit/fixture/pkcs11_fixture.h"

static CK_MECHANISM ecb = {CKM_AES_ECB, NULL, 0};

/* The key wraps and does not encrypt. Only a trusted key may wrap it. */
static CK_OBJECT_HANDLE make_key(CK_BBOOL token, CK_BBOOL readable)
{
    CK_BBOOL no = CK_FALSE, sensitive = !readable;
    CK_ULONG size = 32;
    CK_ATTRIBUTE list[] = {{CKA_VALUE_LEN, &size, sizeof size},
                           {CKA_TOKEN, &token, 1},
                           {CKA_PRIVATE, &no, 1},
                           {CKA_ENCRYPT, &no, 1},
                           {CKA_DECRYPT, &no, 1},
                           {CKA_WRAP, &yes, 1},
                           {CKA_WRAP_WITH_TRUSTED, &yes, 1},
                           {CKA_EXTRACTABLE, &readable, 1},
                           {CKA_SENSITIVE, &sensitive, 1}};
    CK_OBJECT_HANDLE key = 0;

    OK(C_GenerateKey(session, &(CK_MECHANISM){CKM_AES_KEY_GEN, NULL, 0}, list,
                     sizeof list / sizeof list[0], &key));
    return key;
}

static CK_RV read_value(CK_OBJECT_HANDLE key)
{
    return C_GetAttributeValue(session, key, &(CK_ATTRIBUTE){CKA_VALUE, NULL, 0}, 1);
}

START_TEST(a_use_works_as_soon_as_another_client_allows_it)
{
    CK_OBJECT_HANDLE key = make_key(CK_TRUE, CK_FALSE);
    unsigned calls = pocket_calls();

    GIVES(CKR_KEY_FUNCTION_NOT_PERMITTED, C_EncryptInit(session, &ecb, key));
    pocket_set_flag(CKA_ENCRYPT, true);
    OK(C_EncryptInit(session, &ecb, key));
    OK(C_EncryptInit(open_session(0), &ecb, key));
    ck_assert_uint_eq(pocket_calls(), calls + 3); /* a read and a search, then a read */
}
END_TEST

START_TEST(a_failed_read_gives_its_own_error)
{
    CK_OBJECT_HANDLE key = make_key(CK_TRUE, CK_FALSE);

    pocket_fail(QUADHSM_ETIMEOUT, 1);
    GIVES(CKR_DEVICE_ERROR, C_EncryptInit(session, &ecb, key));
    pocket_destroy_all();
    GIVES(CKR_KEY_HANDLE_INVALID, C_EncryptInit(session, &ecb, key));
}
END_TEST

START_TEST(a_key_wraps_as_soon_as_it_is_trusted)
{
    CK_MECHANISM mechanism = {CKM_AES_KEY_WRAP, NULL, 0};
    CK_OBJECT_HANDLE key = make_key(CK_TRUE, CK_TRUE);
    CK_OBJECT_HANDLE wrapping = make_key(CK_TRUE, CK_FALSE);
    CK_ULONG size = 0;

    GIVES(CKR_KEY_NOT_WRAPPABLE, C_WrapKey(session, &mechanism, wrapping, key, NULL, &size));
    pocket_set_flag(CKA_TRUSTED, true);
    OK(C_WrapKey(session, &mechanism, wrapping, key, NULL, &size));
}
END_TEST

START_TEST(a_value_is_read_and_hashed_as_soon_as_a_node_shows_it)
{
    CK_OBJECT_HANDLE shown, hashed;

    pocket_withhold(true);
    shown = make_key(CK_TRUE, CK_TRUE);
    hashed = make_key(CK_TRUE, CK_TRUE);
    GIVES(CKR_ATTRIBUTE_SENSITIVE, read_value(shown));
    pocket_withhold(false);
    OK(read_value(shown));
    OK(C_DigestInit(session, &(CK_MECHANISM){CKM_SHA256, NULL, 0}));
    OK(C_DigestKey(session, hashed));
}
END_TEST

START_TEST(a_refusal_that_no_other_client_can_lift_asks_no_node)
{
    CK_OBJECT_HANDLE stored = make_key(CK_TRUE, CK_FALSE), own = make_key(CK_FALSE, CK_FALSE);
    unsigned calls = pocket_calls();

    GIVES(CKR_KEY_FUNCTION_NOT_PERMITTED, C_EncryptInit(session, &ecb, own));
    GIVES(CKR_KEY_TYPE_INCONSISTENT,
          C_SignInit(session, &(CK_MECHANISM){CKM_ECDSA, NULL, 0}, stored));
    GIVES(CKR_ATTRIBUTE_SENSITIVE, read_value(stored));
    ck_assert_uint_eq(pocket_calls(), calls);
}
END_TEST

START_TEST(a_use_that_the_node_has_not_heard_of_is_allowed)
{
    CK_OBJECT_HANDLE key = make_key(CK_TRUE, CK_FALSE);

    pocket_miss_flag(CKA_ENCRYPT);
    OK(C_EncryptInit(session, &ecb, key));
}
END_TEST

START_TEST(a_search_that_finds_a_session_key_waits_for_no_majority)
{
    CK_ATTRIBUTE wanted = {CKA_WRAP, &yes, 1};
    unsigned before = pocket_confirmed_finds();

    for (unsigned i = 0; i < 2; i++) {
        OK(C_FindObjectsInit(session, &wanted, 1));
        OK(C_FindObjectsFinal(session));
        ck_assert_uint_eq(pocket_confirmed_finds(), before + 1);
        (void)make_key(CK_FALSE, CK_FALSE);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pkcs11_access");
    TCase *tcase = tcase_create("refusals");

    tcase_add_checked_fixture(tcase, fixture_log_in, fixture_stop);
    tcase_add_test(tcase, a_use_that_the_node_has_not_heard_of_is_allowed);
    tcase_add_test(tcase, a_search_that_finds_a_session_key_waits_for_no_majority);
    tcase_add_test(tcase, a_use_works_as_soon_as_another_client_allows_it);
    tcase_add_test(tcase, a_failed_read_gives_its_own_error);
    tcase_add_test(tcase, a_key_wraps_as_soon_as_it_is_trusted);
    tcase_add_test(tcase, a_value_is_read_and_hashed_as_soon_as_a_node_shows_it);
    tcase_add_test(tcase, a_refusal_that_no_other_client_can_lift_asks_no_node);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
