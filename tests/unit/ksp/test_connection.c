/* Tests when the provider logs in, with which PIN, and what a failed assertion does to it. */
#include "ksp/connection.h"

#include <pthread.h>

#include "base/assert.h"
#include "ksp/utf16.h"
#include "tests/unit/fixture/ksp_fixture.h"

#define THREADS 8u

static enum cng_status give_pin(const uint16_t *pin)
{
    struct bytes text = utf16_span(pin, 1000);

    return entry_set_provider_property(ksp_fixture.provider, u"SmartCardPin", text.base,
                                       (uint32_t)text.size + 2, 0);
}

static void end_login(void)
{
    quadhsm_logout(ksp_fixture.token);
}

START_TEST(opening_the_provider_needs_no_node)
{
    ASSERT_DONE(entry_is_algorithm_supported(ksp_fixture.provider, u"RSA", 0));
    ck_assert_uint_eq(pocket_calls(), 0);
}
END_TEST

START_TEST(a_wrong_stored_pin_is_sent_once_until_it_is_replaced)
{
    ksp_fixture.pin = "wrong";
    for (unsigned i = 0; i < 20; i++) {
        ASSERT_STATUS(ksp_fixture_open(u"key"), CNG_INCORRECT_PASSWORD);
    }
    ck_assert_uint_eq(ksp_fixture.logins, 1);
    ck_assert(ksp_fixture.refused);

    ksp_fixture.pin = POCKET_CO_PIN;
    ksp_fixture.refused = false;
    ASSERT_STATUS(ksp_fixture_open(u"key"), CNG_BAD_KEYSET);
}
END_TEST

static void lose_answer(void)
{
    pocket_fail(QUADHSM_ECONN, 1);
}

START_TEST(an_outage_does_not_mark_the_pin_as_refused)
{
    ksp_fixture.before_login = lose_answer;
    ASSERT_STATUS(ksp_fixture_open(u"key"), CNG_DEVICE_NOT_READY);
    ck_assert(!ksp_fixture.refused);
    ASSERT_STATUS(ksp_fixture_open(u"key"), CNG_BAD_KEYSET);
}
END_TEST

START_TEST(a_wrong_given_pin_is_sent_once_and_does_not_end_the_login)
{
    uintptr_t key = ksp_fixture_make(u"key", 0);

    ASSERT_STATUS(give_pin(u"wrong"), CNG_INCORRECT_PASSWORD);
    ASSERT_STATUS(give_pin(u"wrong"), CNG_INCORRECT_PASSWORD);
    ck_assert_uint_eq(ksp_fixture.logins, 2);
    ASSERT_DONE(ksp_fixture_sign(key));
    ck_assert_uint_eq(ksp_fixture.logins, 2);
}
END_TEST

START_TEST(a_given_pin_has_4_to_255_bytes)
{
    uint16_t pin[257] = {0};

    ASSERT_STATUS(give_pin(u"abc"), CNG_INVALID_PARAMETER);
    ASSERT_STATUS(give_pin(u"abcd"), CNG_INCORRECT_PASSWORD);
    for (size_t i = 0; i < 255; i++) {
        pin[i] = 'x';
    }
    ASSERT_STATUS(give_pin(pin), CNG_INCORRECT_PASSWORD);
    pin[255] = 'x';
    ASSERT_STATUS(give_pin(pin), CNG_INVALID_PARAMETER);
    ck_assert_uint_eq(ksp_fixture.logins, 2);
}
END_TEST

START_TEST(without_a_pin_a_key_opens_and_signs_once_the_pin_is_given)
{
    uintptr_t key;

    (void)ksp_fixture_make(u"key", 0);
    ksp_fixture.pin = NULL;
    end_login();
    ASSERT_STATUS(ksp_fixture_open(u"other"), CNG_SILENT_CONTEXT);
    ASSERT_DONE(entry_open_key(ksp_fixture.provider, &key, u"key", 0, 0));
    ASSERT_STATUS(ksp_fixture_sign(key), CNG_SILENT_CONTEXT);
    ASSERT_DONE(give_pin(u"" POCKET_CO_PIN));
    ASSERT_DONE(ksp_fixture_sign(key));
    end_login();
    ASSERT_DONE(ksp_fixture_sign(key));
}
END_TEST

START_TEST(a_given_pin_that_was_changed_is_sent_once)
{
    uintptr_t key;

    ksp_fixture.pin = NULL;
    ASSERT_DONE(give_pin(u"" POCKET_CO_PIN));
    key = ksp_fixture_make(u"key", 0);
    ck_assert_int_eq(quadhsm_set_pin(ksp_fixture.token, QUADHSM_CO, POCKET_CO_PIN,
                                     sizeof POCKET_CO_PIN - 1, "newer", 5),
                     QUADHSM_OK);
    end_login();
    ASSERT_STATUS(ksp_fixture_sign(key), CNG_INCORRECT_PASSWORD);
    ASSERT_STATUS(ksp_fixture_sign(key), CNG_SILENT_CONTEXT);
    ASSERT_STATUS(give_pin(u"" POCKET_CO_PIN), CNG_INCORRECT_PASSWORD);
    ck_assert_uint_eq(ksp_fixture.logins, 2);
    ASSERT_DONE(give_pin(u"newer"));
    ASSERT_DONE(ksp_fixture_sign(key));
}
END_TEST

START_TEST(a_login_that_ends_before_a_search_does_not_hide_the_key)
{
    (void)ksp_fixture_make(u"key", 0);
    ksp_fixture.before_find = end_login;
    ASSERT_DONE(ksp_fixture_open(u"key"));
    ck_assert_uint_eq(ksp_fixture.logins, 2);
}
END_TEST

START_TEST(a_request_is_sent_three_times_while_its_login_ends)
{
    uintptr_t key = ksp_fixture_make(u"key", 0);

    pocket_fail(QUADHSM_ETICKET, CONNECTION_ATTEMPTS_MAX - 1);
    ASSERT_DONE(ksp_fixture_sign(key));
    pocket_fail(QUADHSM_ETICKET, CONNECTION_ATTEMPTS_MAX);
    ASSERT_STATUS(ksp_fixture_sign(key), CNG_PERM);
}
END_TEST

START_TEST(the_pin_of_another_partition_is_not_sent)
{
    uintptr_t key = ksp_fixture_make(u"key", 0);

    ksp_fixture.partition = "beta";
    end_login();
    ASSERT_STATUS(ksp_fixture_sign(key), CNG_PROVIDER_DLL_FAIL);
    ck_assert_uint_eq(ksp_fixture.logins, 1);
}
END_TEST

START_TEST(of_several_partitions_the_stored_one_is_taken)
{
    static const uint8_t id[QUADHSM_PARTITION_ID_SIZE] = {9};

    pocket_add_partition("beta", id);
    ksp_fixture.pin = NULL;
    ASSERT_STATUS(ksp_fixture_open(u"key"), CNG_PROVIDER_DLL_FAIL);
    ksp_fixture.pin = POCKET_CO_PIN;
    ksp_fixture.partition = "gamma";
    ASSERT_STATUS(ksp_fixture_open(u"key"), CNG_PROVIDER_DLL_FAIL);
    ksp_fixture.partition = "beta";
    ASSERT_STATUS(ksp_fixture_open(u"key"), CNG_BAD_KEYSET);
}
END_TEST

START_TEST(a_client_that_may_only_use_keys_logs_in_as_cu)
{
    pocket_limit_client(true);
    ksp_fixture.pin = POCKET_CU_PIN;
    ASSERT_STATUS(ksp_fixture_open(u"key"), CNG_BAD_KEYSET);
    ck_assert_int_eq(quadhsm_token_role(ksp_fixture.token), QUADHSM_CU);
}
END_TEST

static void fail_assertion(void)
{
    QH_ASSERT(false);
}

START_TEST(a_failed_assertion_fails_one_call_and_releases_its_locks)
{
    uintptr_t key = ksp_fixture_make(u"key", 0);

    end_login();
    ksp_fixture.before_login = fail_assertion;
    ASSERT_STATUS(entry_delete_key(ksp_fixture.provider, key, 0), CNG_INTERNAL_ERROR);
    ck_assert(!ksp_fixture.taken);
    ASSERT_DONE(ksp_fixture_sign(key));
    ck_assert_uint_eq(pocket_handles_open(), 2);
}
END_TEST

static void *sign_often(void *key)
{
    for (unsigned i = 0; i < 10; i++) {
        ASSERT_DONE(ksp_fixture_sign(*(uintptr_t *)key));
    }
    return NULL;
}

START_TEST(threads_share_a_key_and_one_login)
{
    uintptr_t key = ksp_fixture_make(u"key", 0);
    pthread_t threads[THREADS];

    end_login();
    for (size_t i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_create(&threads[i], NULL, sign_often, &key), 0);
    }
    for (size_t i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
    }
    ck_assert_uint_eq(ksp_fixture.logins, 2);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("connection");
    TCase *tcase = ksp_fixture_tcase("connection");

    tcase_add_test(tcase, opening_the_provider_needs_no_node);
    tcase_add_test(tcase, a_wrong_stored_pin_is_sent_once_until_it_is_replaced);
    tcase_add_test(tcase, an_outage_does_not_mark_the_pin_as_refused);
    tcase_add_test(tcase, a_wrong_given_pin_is_sent_once_and_does_not_end_the_login);
    tcase_add_test(tcase, a_given_pin_has_4_to_255_bytes);
    tcase_add_test(tcase, without_a_pin_a_key_opens_and_signs_once_the_pin_is_given);
    tcase_add_test(tcase, a_given_pin_that_was_changed_is_sent_once);
    tcase_add_test(tcase, a_login_that_ends_before_a_search_does_not_hide_the_key);
    tcase_add_test(tcase, a_request_is_sent_three_times_while_its_login_ends);
    tcase_add_test(tcase, the_pin_of_another_partition_is_not_sent);
    tcase_add_test(tcase, of_several_partitions_the_stored_one_is_taken);
    tcase_add_test(tcase, a_client_that_may_only_use_keys_logs_in_as_cu);
    tcase_add_test(tcase, a_failed_assertion_fails_one_call_and_releases_its_locks);
    tcase_add_test(tcase, threads_share_a_key_and_one_login);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
