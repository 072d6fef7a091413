/* Tests the module's slots while no node answers. */
#include "client/core/notice.h"
#include "pkcs11/offline.h"
#include "tests/unit/fixture/pkcs11_fixture.h"
#include "tests/unit/fixture/syslog_fixture.h"

#define STALE_MS 1100u

static const int errors[] = {QUADHSM_ECONN,   QUADHSM_ETIMEOUT,     QUADHSM_ETLS,
                             QUADHSM_ELOCKED, QUADHSM_ENOTENROLLED, QUADHSM_ENOQUORUM};

/* @settings follow "hardware:" in the section pkcs11. */
static void start_in_outage(const char *settings, int error)
{
    fixture_configure(settings);
    notice_open();
    OK(C_Initialize(NULL));
    pocket_fail(error, 1000);
}

static CK_SLOT_ID only_slot(void)
{
    CK_SLOT_ID id = 0;
    CK_ULONG count = 0;

    OK(C_GetSlotList(CK_FALSE, NULL, &count));
    ck_assert_uint_eq(count, 1);
    OK(C_GetSlotList(CK_FALSE, &id, &count));
    return id;
}

static CK_FLAGS flags_of(CK_SLOT_ID id)
{
    CK_SLOT_INFO info;

    OK(C_GetSlotInfo(id, &info));
    return info.flags;
}

static void has_token(CK_SLOT_ID id)
{
    CK_TOKEN_INFO info;

    ck_assert_uint_ne(flags_of(id) & CKF_TOKEN_PRESENT, 0);
    OK(C_GetTokenInfo(id, &info));
    ck_assert_mem_eq(info.label, "alpha ", 6);
}

START_TEST(a_program_that_starts_in_an_outage_gets_an_empty_slot)
{
    CK_TOKEN_INFO info;
    CK_ULONG count = 0;

    start_in_outage("false", errors[_i]);
    ck_assert_uint_eq(only_slot(), OFFLINE_SPARE_ID);
    ck_assert_uint_eq(flags_of(OFFLINE_SPARE_ID), CKF_REMOVABLE_DEVICE);
    GIVES(CKR_TOKEN_NOT_PRESENT, C_GetTokenInfo(OFFLINE_SPARE_ID, &info));
    GIVES(CKR_TOKEN_NOT_PRESENT, C_CloseAllSessions(OFFLINE_SPARE_ID));
    ck_assert_uint_ne(C_GetSlotList(CK_TRUE, NULL, &count), CKR_OK);
    ck_assert_uint_ne(C_OpenSession(OFFLINE_SPARE_ID, CKF_SERIAL_SESSION, NULL, NULL, &session),
                      CKR_OK);
}
END_TEST

START_TEST(the_log_has_the_cause)
{
    start_in_outage("false", QUADHSM_ENOTENROLLED);
    (void)only_slot();
    SYSLOG_HAS("<12>", "C_GetSlotList: ", "enrolled");
}
END_TEST

START_TEST(the_token_appears_in_the_empty_slot_and_stays_there)
{
    CK_SLOT_ID appeared = 0;

    start_in_outage("false", QUADHSM_ECONN);
    fixture_slot = only_slot();
    pocket_fail(0, 0);
    has_token(fixture_slot);
    OK(log_in(open_session(0), CKU_USER, POCKET_CO_PIN));
    OK(C_WaitForSlotEvent(CKF_DONT_BLOCK, &appeared, NULL));
    ck_assert_uint_eq(appeared, OFFLINE_SPARE_ID);
    ck_assert_uint_eq(only_slot(), OFFLINE_SPARE_ID);
    /* pkcs11-provider does this after a fork, and keeps its numbers. */
    OK(C_Finalize(NULL));
    OK(C_Initialize(NULL));
    (void)open_session(0);
}
END_TEST

START_TEST(the_partition_in_the_spare_slot_still_has_its_usual_number)
{
    CK_SLOT_ID ids[2];
    CK_TOKEN_INFO info;
    CK_ULONG count = 2;

    pocket_add_partition("beta", (const uint8_t[16]){0xf0, [15] = 5});
    start_in_outage("false", QUADHSM_ECONN);
    (void)only_slot();
    pocket_fail(0, 0);
    OK(C_GetSlotList(CK_FALSE, ids, &count));
    ck_assert_mem_eq(ids, ((CK_SLOT_ID[]){OFFLINE_SPARE_ID, 5}), sizeof ids);
    OK(C_GetTokenInfo(0x2a, &info));
    ck_assert_mem_eq(info.label, "alpha ", 6);
}
END_TEST

START_TEST(the_list_fits_its_size_query_although_the_cluster_has_returned)
{
    CK_SLOT_ID ids[2];
    CK_ULONG count = 0;

    pocket_add_partition("beta", (const uint8_t[16]){0xf0, [15] = 5});
    start_in_outage("false", QUADHSM_ECONN);
    OK(C_GetSlotList(CK_FALSE, NULL, &count));
    pocket_fail(0, 0);
    OK(C_GetSlotList(CK_FALSE, ids, &count));
    ck_assert_uint_eq(count, 1);
    count = 2;
    OK(C_GetSlotList(CK_FALSE, ids, &count));
    ck_assert_uint_eq(count, 2);
}
END_TEST

START_TEST(configured_slots_are_the_empty_ones)
{
    CK_SLOT_ID ids[2];
    CK_SLOT_INFO info;
    CK_ULONG count = 1;

    start_in_outage("false\n  slots: [{partition: alpha, slot: 7}, {partition: absent, slot: 3}]",
                    QUADHSM_ECONN);
    GIVES(CKR_BUFFER_TOO_SMALL, C_GetSlotList(CK_FALSE, ids, &count));
    OK(C_GetSlotList(CK_FALSE, ids, &count));
    ck_assert_mem_eq(ids, ((CK_SLOT_ID[]){3, 7}), sizeof ids);
    ck_assert_uint_eq(flags_of(7), CKF_REMOVABLE_DEVICE);
    pocket_fail(0, 0);
    has_token(7);
    ck_assert_uint_eq(flags_of(3), CKF_REMOVABLE_DEVICE);
    GIVES(CKR_SLOT_ID_INVALID, C_GetSlotInfo(OFFLINE_SPARE_ID, &info));
}
END_TEST

START_TEST(a_known_slot_keeps_its_number_and_its_token)
{
    fixture_start();
    pocket_fail(errors[_i], 1000);
    fake_clock_advance(STALE_MS);
    ck_assert_uint_eq(only_slot(), fixture_slot);
    has_token(fixture_slot);
}
END_TEST

START_TEST(a_known_slot_outlasts_c_finalize)
{
    CK_ULONG count = 0;

    fixture_start();
    OK(C_Finalize(NULL));
    pocket_fail(errors[_i], 1000);
    OK(C_Initialize(NULL));
    has_token(fixture_slot);
    ck_assert_uint_eq(only_slot(), fixture_slot);
    OK(C_GetMechanismList(fixture_slot, NULL, &count));
    OK(C_CloseAllSessions(fixture_slot));
    ck_assert_uint_ne(C_OpenSession(fixture_slot, CKF_SERIAL_SESSION, NULL, NULL, &session),
                      CKR_OK);
    pocket_fail(0, 0);
    OK(log_in(open_session(0), CKU_USER, POCKET_CO_PIN));
}
END_TEST

/* pkcs11-provider reads these once, and takes only such a token for its default. */
START_TEST(a_slot_that_is_not_removable_has_its_token_from_the_start)
{
    const CK_FLAGS usable = CKF_LOGIN_REQUIRED | CKF_TOKEN_INITIALIZED | CKF_USER_PIN_INITIALIZED;
    CK_TOKEN_INFO info;
    CK_ULONG count = 0;

    start_in_outage("false\n  slots: [{partition: alpha, slot: 7, removable: false}]", errors[_i]);
    fixture_slot = only_slot();
    ck_assert_uint_eq(flags_of(7), CKF_TOKEN_PRESENT);
    has_token(7);
    OK(C_GetTokenInfo(7, &info));
    ck_assert_uint_eq(info.flags & (usable | CKF_USER_PIN_LOCKED | CKF_USER_PIN_FINAL_TRY), usable);
    OK(C_GetMechanismList(7, NULL, &count));
    ck_assert_uint_gt(count, 0);
    ck_assert_uint_ne(C_OpenSession(7, CKF_SERIAL_SESSION, NULL, NULL, &session), CKR_OK);
    pocket_fail(0, 0);
    OK(log_in(open_session(0), CKU_USER, POCKET_CO_PIN));
}
END_TEST

START_TEST(a_lack_of_memory_is_still_an_error)
{
    CK_ULONG count = 0;

    start_in_outage("false", QUADHSM_ENOMEM);
    GIVES(CKR_HOST_MEMORY, C_GetSlotList(CK_FALSE, NULL, &count));
}
END_TEST

TEST_MAIN()
{
    const int error_count = (int)(sizeof errors / sizeof errors[0]);
    Suite *suite = suite_create("pkcs11_outage");
    TCase *tcase = tcase_create("outage");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, syslog_set_up, syslog_tear_down);
    tcase_add_checked_fixture(tcase, NULL, fixture_stop);
    tcase_add_loop_test(tcase, a_program_that_starts_in_an_outage_gets_an_empty_slot, 0,
                        error_count);
    tcase_add_test(tcase, the_log_has_the_cause);
    tcase_add_test(tcase, the_token_appears_in_the_empty_slot_and_stays_there);
    tcase_add_test(tcase, the_partition_in_the_spare_slot_still_has_its_usual_number);
    tcase_add_test(tcase, the_list_fits_its_size_query_although_the_cluster_has_returned);
    tcase_add_test(tcase, configured_slots_are_the_empty_ones);
    tcase_add_loop_test(tcase, a_known_slot_keeps_its_number_and_its_token, 0, error_count);
    tcase_add_loop_test(tcase, a_known_slot_outlasts_c_finalize, 0, error_count);
    tcase_add_loop_test(tcase, a_slot_that_is_not_removable_has_its_token_from_the_start, 0,
                        error_count);
    tcase_add_test(tcase, a_lack_of_memory_is_still_an_error);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
