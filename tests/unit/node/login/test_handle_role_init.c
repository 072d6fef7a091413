/* Tests who may give a role a new PIN or unlock it. */
#include "node/login/login.h"
#include "node/login/role_record.h"
#include "tests/unit/fixture/admin_fixture.h"

#define TIMEOUT_S 120.0 /* Argon2id is slow under sanitizers */

static void setup(void)
{
    fixture_setup();
    fixture_init_role(HSM_ROLE_CO, "co-pin");
}

START_TEST(only_the_role_above_initializes_a_pin)
{
    ck_assert_int_eq(
        fixture_ask(fixture_role_init(HSM_ROLE_PO, "1234"), USER, HSM_ROLE_PO, dispatch_handle),
        QH_EPERM);
    ck_assert_int_eq(
        fixture_ask(fixture_role_init(HSM_ROLE_CO, "1234"), ADMIN, HSM_ROLE_SO, dispatch_handle),
        QH_EPERM);
    ck_assert_int_eq(fixture_ask(fixture_role_init(HSM_ROLE_SO, "12345678"), ADMIN, HSM_ROLE_SO,
                                 dispatch_handle),
                     QH_EPERM);
    ck_assert_str_ne(fixture.answer->detail, "");
}
END_TEST

START_TEST(a_new_pin_unlocks_and_an_epoch_is_never_used_twice)
{
    uint64_t epoch = fixture_partition(3)->roles[HSM_ROLE_CO].epoch;

    for (unsigned i = 0; i < 3; i++) {
        (void)fixture_log_in(USER, HSM_ROLE_CO, "wrong");
    }
    ck_assert_int_eq(
        fixture_ask(fixture_role_init(HSM_ROLE_CO, "other"), ADMIN, HSM_ROLE_PO, dispatch_handle),
        QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "other"), QH_OK);
    ck_assert_uint_eq(fixture_partition(3)->roles[HSM_ROLE_CO].epoch % ROLE_RECORD_COUNTS,
                      epoch % ROLE_RECORD_COUNTS + 1);
    /* A PIN that follows the old one after a restore gets a later time. */
    ck_assert_uint_gt(fixture_partition(3)->roles[HSM_ROLE_CO].epoch / ROLE_RECORD_COUNTS, 0);
}
END_TEST

static enum qh_err unlock(enum hsm_role role, enum hsm_role by)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = QUADHSM__REQUEST__OP_ROLE_UNLOCK;
    message->role_unlock = wire_zalloc(sizeof *message->role_unlock);
    quadhsm__role_unlock__init(message->role_unlock);
    message->role_unlock->role = (Quadhsm__Role)role;
    return fixture_ask(message, ADMIN, by, dispatch_handle);
}

START_TEST(a_role_is_unlocked_by_who_stands_above_it)
{
    for (unsigned i = 0; i < 3; i++) {
        (void)fixture_log_in(USER, HSM_ROLE_CO, "wrong");
    }
    ck_assert_int_eq(unlock(HSM_ROLE_PO, HSM_ROLE_PO), QH_EPERM);
    ck_assert_int_eq(unlock(HSM_ROLE_SO, HSM_ROLE_SO), QH_EINVAL);
    ck_assert_int_eq(unlock(HSM_ROLE_CO, HSM_ROLE_PO), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    ck_assert_int_eq(unlock(HSM_ROLE_CO, HSM_ROLE_SO), QH_OK); /* nothing to do */
    ck_assert_int_eq(unlock(HSM_ROLE_PO, HSM_ROLE_SO), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_role_init");
    TCase *tcase = tcase_create("handle_role_init");

    tcase_set_timeout(tcase, TIMEOUT_S);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, only_the_role_above_initializes_a_pin);
    tcase_add_test(tcase, a_new_pin_unlocks_and_an_epoch_is_never_used_twice);
    tcase_add_test(tcase, a_role_is_unlocked_by_who_stands_above_it);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
