/* Tests what the module logs about its calls. */
#include "client/core/notice.h"
#include "tests/unit/fixture/pkcs11_fixture.h"
#include "tests/unit/fixture/syslog_fixture.h"

/* The library keeps the log open, but the pocket cluster stands in for it. */
static void start(void)
{
    notice_open();
    fixture_start();
    session = open_session(CKF_RW_SESSION);
}

START_TEST(a_typing_error_is_named_with_file_and_line)
{
    fixture_configure("maybe");
    GIVES(CKR_GENERAL_ERROR, C_Initialize(NULL));
    SYSLOG_HAS("<11>", "C_Initialize: CKR_GENERAL_ERROR: ", "client.yaml:7: pkcs11.hardware: ");
    for (unsigned i = 0; i < 100; i++) {
        GIVES(CKR_GENERAL_ERROR, C_Initialize(NULL));
    }
    SYSLOG_IS_EMPTY();
}
END_TEST

START_TEST(parameters_for_another_module_are_explained)
{
    CK_CHAR_PTR parameters = NULL;
    CK_C_INITIALIZE_ARGS args = {.LibraryParameters = &parameters};

    fixture_configure("false");
    GIVES(CKR_ARGUMENTS_BAD, C_Initialize(&args));
    SYSLOG_HAS("C_Initialize: CKR_ARGUMENTS_BAD: pReserved");
}
END_TEST

START_TEST(a_vague_code_has_a_reason_and_a_clear_one_has_none)
{
    CK_BYTE bytes[8];

    start();
    GIVES(CKR_PIN_INCORRECT, log_in(session, CKU_USER, "wrong-pin"));
    GIVES(CKR_SESSION_HANDLE_INVALID, C_GenerateRandom(session + 1, bytes, sizeof bytes));
    SYSLOG_IS_EMPTY();
    pocket_fail(QUADHSM_ELOCKED, 1);
    GIVES(CKR_DEVICE_ERROR, C_GenerateRandom(session, bytes, sizeof bytes));
    SYSLOG_HAS("C_GenerateRandom: CKR_DEVICE_ERROR: the node is locked");
    OK(C_GenerateRandom(session, bytes, sizeof bytes));
    SYSLOG_IS_EMPTY();
}
END_TEST

START_TEST(a_code_that_could_mean_several_things_says_which)
{
    CK_ULONG wide = CK_TRUE;
    CK_ATTRIBUTE flag = {CKA_TOKEN, &wide, sizeof wide};
    CK_OBJECT_HANDLE object;

    start();
    GIVES(CKR_PIN_INCORRECT, C_Login(session, CKU_USER, NULL, 0));
    SYSLOG_HAS("C_Login: CKR_PIN_INCORRECT: the application gave no PIN");
    GIVES(CKR_ATTRIBUTE_VALUE_INVALID, C_CreateObject(session, &flag, 1, &object));
    SYSLOG_HAS("C_CreateObject: CKR_ATTRIBUTE_VALUE_INVALID: the template's attribute 0x1 ");
}
END_TEST

START_TEST(a_client_without_partitions_is_warned)
{
    CK_TOKEN_INFO info;
    CK_ULONG count;

    start();
    pocket_remove_partition();
    OK(C_GetSlotList(CK_TRUE, NULL, &count));
    SYSLOG_HAS("<12>", "C_GetSlotList: this client may use no partition");
    GIVES(CKR_TOKEN_NOT_PRESENT, C_GetTokenInfo(fixture_slot, &info));
    SYSLOG_HAS("C_GetTokenInfo: CKR_TOKEN_NOT_PRESENT: the partition was deleted");
}
END_TEST

START_TEST(the_trace_shows_of_the_arguments_only_handle_and_mechanism)
{
    CK_MECHANISM mechanism = {CKM_SHA256, NULL, 0};
    char expected[96];

    syslog_wish("trace");
    start();
    SYSLOG_HAS("<15>", "Z ", " C_Initialize() = CKR_OK in ", " us");
    SYSLOG_HAS("C_GetSlotList() = CKR_OK");
    SYSLOG_HAS("C_OpenSession(");
    OK(log_in(session, CKU_USER, POCKET_CO_PIN));
    (void)snprintf(expected, sizeof expected, " C_Login(%lu) = CKR_OK in ", session);
    SYSLOG_HAS(expected);
    OK(C_DigestInit(session, &mechanism));
    SYSLOG_HAS(", mechanism 0x250) = CKR_OK");
    GIVES(CKR_OPERATION_ACTIVE, C_DigestInit(session, &mechanism));
    SYSLOG_HAS("= CKR_OPERATION_ACTIVE");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pkcs11_call_log");
    TCase *tcase = tcase_create("call_log");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, syslog_set_up, syslog_tear_down);
    tcase_add_checked_fixture(tcase, NULL, fixture_stop);
    tcase_add_test(tcase, a_typing_error_is_named_with_file_and_line);
    tcase_add_test(tcase, parameters_for_another_module_are_explained);
    tcase_add_test(tcase, a_vague_code_has_a_reason_and_a_clear_one_has_none);
    tcase_add_test(tcase, a_code_that_could_mean_several_things_says_which);
    tcase_add_test(tcase, a_client_without_partitions_is_warned);
    tcase_add_test(tcase, the_trace_shows_of_the_arguments_only_handle_and_mechanism);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
