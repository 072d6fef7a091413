/* Tests the mapping of the library's errors to PKCS#11's. */
#include "pkcs11/client/ckr.h"

#include "base/err.h"
#include "client/core/error.h"
#include "tests/lib/test.h"

#define ERROR_ROW(name, number, message) name,
static const enum qh_err all_errors[] = {QH_ERR_TABLE(ERROR_ROW)};
#define ERROR_COUNT (sizeof all_errors / sizeof all_errors[0])

/* The compiler warns about this switch if the enum gets another subject. */
static bool is_subject(unsigned number)
{
    switch ((enum ckr_about)number) {
    case ABOUT_CALL:
    case ABOUT_TOKEN:
    case ABOUT_NEW:
    case ABOUT_OBJECT:
    case ABOUT_KEY:
    case ABOUT_WRAPPING_KEY:
    case ABOUT_UNWRAPPING_KEY:
        return true;
    }
    return false;
}

START_TEST(success_is_success_whatever_it_was_about)
{
    for (unsigned about = 0; is_subject(about); about++) {
        ck_assert_uint_eq(ckr_from_error(QUADHSM_OK, (enum ckr_about)about), CKR_OK);
    }
}
END_TEST

START_TEST(no_error_passes_for_success_or_ends_a_session)
{
    for (size_t i = 0; i < ERROR_COUNT; i++) {
        for (unsigned about = 0; all_errors[i] != QH_OK && is_subject(about); about++) {
            CK_RV rv = ckr_from_error(error_public(all_errors[i]), (enum ckr_about)about);

            ck_assert_uint_ne(rv, CKR_OK);
            ck_assert_uint_ne(rv, CKR_SESSION_HANDLE_INVALID);
            ck_assert_uint_ne(rv, CKR_SESSION_CLOSED);
            ck_assert_uint_ne(rv, CKR_CRYPTOKI_NOT_INITIALIZED);
        }
    }
}
END_TEST

/* An error without a translation becomes CKR_GENERAL_ERROR, which is right for only two errors. */
START_TEST(each_error_of_the_library_has_a_translation)
{
    for (size_t i = 0; i < ERROR_COUNT; i++) {
        int error = error_public(all_errors[i]);
        bool general = error == QUADHSM_ESYSTEM || error == QUADHSM_ECONFIG;

        ck_assert_msg((ckr_from_error(error, ABOUT_CALL) == CKR_GENERAL_ERROR) == general,
                      "%s needs a row in ckr.c, or a case in error_public()",
                      err_name(all_errors[i]));
    }
}
END_TEST

START_TEST(an_unreachable_cluster_is_a_device_error_for_calls_and_a_removed_device_for_tokens)
{
    static const int errors[] = {QUADHSM_ECONN, QUADHSM_ETIMEOUT, QUADHSM_EUNKNOWN,
                                 QUADHSM_EBUSY, QUADHSM_ELOCKED,  QUADHSM_ESTALE};

    for (size_t i = 0; i < 6; i++) {
        ck_assert(ckr_is_network(errors[i]));
        ck_assert_uint_eq(ckr_from_error(errors[i], ABOUT_CALL), CKR_DEVICE_ERROR);
        ck_assert_uint_eq(ckr_from_error(errors[i], ABOUT_KEY), CKR_DEVICE_ERROR);
        ck_assert_uint_eq(ckr_from_error(errors[i], ABOUT_TOKEN), CKR_DEVICE_REMOVED);
    }
    ck_assert(!ckr_is_network(QUADHSM_ENOQUORUM));
    ck_assert(!ckr_is_network(QUADHSM_EPIN));
    ck_assert_uint_eq(ckr_from_error(QUADHSM_ECRASHED, ABOUT_TOKEN), CKR_FUNCTION_FAILED);
}
END_TEST

START_TEST(a_change_without_a_majority_has_failed_and_nothing_more)
{
    ck_assert_uint_eq(ckr_from_error(QUADHSM_ENOQUORUM, ABOUT_CALL), CKR_FUNCTION_FAILED);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_ENOQUORUM, ABOUT_OBJECT), CKR_FUNCTION_FAILED);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_ENOQUORUM, ABOUT_TOKEN), CKR_FUNCTION_FAILED);
}
END_TEST

START_TEST(a_missing_object_gets_the_code_of_the_subject)
{
    ck_assert_uint_eq(ckr_from_error(QUADHSM_ENOTFOUND, ABOUT_OBJECT), CKR_OBJECT_HANDLE_INVALID);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_ENOTFOUND, ABOUT_KEY), CKR_KEY_HANDLE_INVALID);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_ENOTFOUND, ABOUT_TOKEN), CKR_TOKEN_NOT_PRESENT);
    /* No key was given, so the size comes from the template. */
    ck_assert_uint_eq(ckr_from_error(QUADHSM_EKEYSIZE, ABOUT_NEW), CKR_ATTRIBUTE_VALUE_INVALID);
}
END_TEST

/* PKCS#11 reserves "prohibited" for C_CopyObject, C_SetAttributeValue and C_DestroyObject. */
START_TEST(a_call_of_another_role_asks_for_a_login)
{
    ck_assert_uint_eq(ckr_from_error(QUADHSM_EPERM, ABOUT_CALL), CKR_USER_NOT_LOGGED_IN);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_EPERM, ABOUT_UNWRAPPING_KEY), CKR_USER_NOT_LOGGED_IN);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_EPERM, ABOUT_OBJECT), CKR_ACTION_PROHIBITED);
}
END_TEST

START_TEST(a_policy_is_about_what_leaves_or_about_old_keys)
{
    ck_assert_uint_eq(ckr_from_error(QUADHSM_EPOLICY, ABOUT_WRAPPING_KEY), CKR_KEY_NOT_WRAPPABLE);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_EPOLICY, ABOUT_KEY), CKR_KEY_FUNCTION_NOT_PERMITTED);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_EPOLICY, ABOUT_UNWRAPPING_KEY),
                      CKR_KEY_FUNCTION_NOT_PERMITTED);
    ck_assert_uint_eq(ckr_from_error(QUADHSM_EPOLICY, ABOUT_NEW), CKR_ATTRIBUTE_VALUE_INVALID);
}
END_TEST

START_TEST(a_number_that_the_library_does_not_have_is_a_general_error)
{
    ck_assert_uint_eq(ckr_from_error(9999, ABOUT_CALL), CKR_GENERAL_ERROR);
    ck_assert_uint_eq(ckr_from_error(-1, ABOUT_KEY), CKR_GENERAL_ERROR);
    ck_assert_uint_eq(ckr_from_error((int)QH_ENOTLEADER, ABOUT_CALL), CKR_GENERAL_ERROR);
}
END_TEST

/* Both lists promise to use the same numbers. */
START_TEST(the_crypto_folders_errors_have_the_librarys_numbers)
{
    ck_assert_int_eq((int)QH_ESIGNATURE, QUADHSM_ESIGNATURE);
    ck_assert_int_eq((int)QH_EKEYTYPE, QUADHSM_EKEYTYPE);
    ck_assert_int_eq((int)QH_EROOM, QUADHSM_EROOM);
    ck_assert_int_eq((int)QH_ECONFIG, QUADHSM_ECONFIG);
    ck_assert_int_eq((int)QH_ENOMEM, QUADHSM_ENOMEM);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pkcs11_ckr");
    TCase *tcase = tcase_create("ckr");

    tcase_add_test(tcase, success_is_success_whatever_it_was_about);
    tcase_add_test(tcase, no_error_passes_for_success_or_ends_a_session);
    tcase_add_test(tcase, each_error_of_the_library_has_a_translation);
    tcase_add_test(
        tcase, an_unreachable_cluster_is_a_device_error_for_calls_and_a_removed_device_for_tokens);
    tcase_add_test(tcase, a_change_without_a_majority_has_failed_and_nothing_more);
    tcase_add_test(tcase, a_missing_object_gets_the_code_of_the_subject);
    tcase_add_test(tcase, a_call_of_another_role_asks_for_a_login);
    tcase_add_test(tcase, a_policy_is_about_what_leaves_or_about_old_keys);
    tcase_add_test(tcase, a_number_that_the_library_does_not_have_is_a_general_error);
    tcase_add_test(tcase, the_crypto_folders_errors_have_the_librarys_numbers);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
