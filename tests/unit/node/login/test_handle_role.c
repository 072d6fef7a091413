/* Tests PIN changes with an overlap: the old PIN, its tickets, and the limits of both. */
#include "base/clock.h"
#include "crypto/recovery/recovery.h"
#include "node/login/login.h"
#include "node/login/ticket_judge.h"
#include "tests/unit/fixture/admin_fixture.h"

#define TIMEOUT_S 120.0 /* Argon2id is slow under sanitizers */
#define HOUR_S 3600u

static void setup(void)
{
    fixture_setup();
    fixture_write_format(2);
    fixture_init_role(HSM_ROLE_PO, "po-pin");
    fixture_init_role(HSM_ROLE_CO, "co-pin");
}

static const struct directory_role *co(void)
{
    return &fixture_partition(3)->roles[HSM_ROLE_CO];
}

static ProtobufCBinaryData pin_of(const char *pin)
{
    return wire_bytes((struct bytes){(const uint8_t *)pin, strlen(pin)});
}

static enum qh_err passwd(const char *old, const char *new, uint32_t overlap_s)
{
    Quadhsm__Request *message = fixture_message(3);
    Quadhsm__RolePasswd *passwd = wire_zalloc(sizeof *passwd);

    quadhsm__role_passwd__init(passwd);
    passwd->role = QUADHSM__ROLE__ROLE_CO;
    passwd->old_pin = pin_of(old);
    passwd->new_pin = new != NULL ? pin_of(new) : (ProtobufCBinaryData){0, NULL};
    passwd->overlap_s = overlap_s;
    message->op_case = QUADHSM__REQUEST__OP_ROLE_PASSWD;
    message->role_passwd = passwd;
    return fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle);
}

static enum qh_err init(const char *pin, uint32_t overlap_s)
{
    Quadhsm__Request *message = fixture_role_init(HSM_ROLE_CO, pin);

    message->role_init->overlap_s = overlap_s;
    return fixture_ask(message, ADMIN, HSM_ROLE_PO, dispatch_handle);
}

static void let_pass(uint64_t seconds)
{
    atomic_fetch_add(&fixture.node.clock_error_ms, (int64_t)(seconds * 1000u));
}

/* ---- a ticket that an application has ---- */

struct kept {
    uint8_t sealed[TICKET_SIZE_MAX];
    size_t size;
};

static struct kept log_in(const char *pin)
{
    struct kept kept;

    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, pin), QH_OK);
    kept.size = fixture.answer->login->ticket.len;
    ck_assert_uint_le(kept.size, sizeof kept.sealed);
    memcpy(kept.sealed, fixture.answer->login->ticket.data, kept.size);
    return kept;
}

static struct ticket judged;

static void judge(struct request *request)
{
    struct bytes sealed = {request->message->ticket.data, request->message->ticket.len};
    const char *detail = NULL;
    enum qh_err err;

    view_enter();
    err = ticket_judge(request, sealed, node_unix_ms(&fixture.node), &judged, &detail);
    view_leave();
    request_answer(request, err, detail);
}

static enum qh_err use(const struct kept *kept)
{
    Quadhsm__Request *message = fixture_message(3);

    message->ticket = wire_bytes((struct bytes){kept->sealed, kept->size});
    message->ticket_left_ms = TICKET_LIFETIME_MS;
    return fixture_ask(message, USER, HSM_ROLE_NONE, judge);
}

/* Renews the ticket, as clients do long before it expires. */
static enum qh_err renew(struct kept *kept)
{
    Quadhsm__Request *message = fixture_login(HSM_ROLE_CO, "");
    enum qh_err err;

    message->ticket = wire_bytes((struct bytes){kept->sealed, kept->size});
    message->ticket_left_ms = TICKET_LIFETIME_MS;
    err = fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle);
    if (err == QH_OK) {
        kept->size = fixture.answer->login->ticket.len;
        memcpy(kept->sealed, fixture.answer->login->ticket.data, kept->size);
    }
    return err;
}

/* ---- the cases ---- */

START_TEST(for_a_time_both_pins_are_valid_and_logins_stay)
{
    struct kept before = log_in("co-pin");
    struct kept old, new;

    ck_assert_int_eq(passwd("co-pin", "new-pin", HOUR_S), QH_OK);
    ck_assert_int_eq(use(&before), QH_OK);
    old = log_in("co-pin");
    new = log_in("new-pin");
    ck_assert_int_eq(use(&old), QH_OK);
    ck_assert_int_eq(use(&new), QH_OK);
    let_pass(HOUR_S);
    ck_assert_int_eq(use(&before), QH_ETICKET);
    ck_assert_int_eq(use(&old), QH_ETICKET);
    ck_assert_int_eq(use(&new), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "new-pin"), QH_OK);
}
END_TEST

/* Connections cache an opened ticket until it expires, and check the records only when they
 * change. */
START_TEST(an_opened_ticket_expires_with_its_pin)
{
    struct kept before = log_in("co-pin");
    struct kept new;

    ck_assert_int_eq(use(&before), QH_OK);
    ck_assert_uint_gt(judged.expires_unix_ms, clock_unix_ms() + 2u * HOUR_S * 1000u);
    ck_assert_int_eq(passwd("co-pin", "new-pin", HOUR_S), QH_OK);
    ck_assert_int_eq(use(&before), QH_OK);
    ck_assert_uint_eq(judged.expires_unix_ms, co()->old_until_unix_ms);
    new = log_in("new-pin");
    ck_assert_int_eq(use(&new), QH_OK);
    ck_assert_uint_gt(judged.expires_unix_ms, co()->old_until_unix_ms);
}
END_TEST

/* A request that creates objects compares the epoch again at commit. */
START_TEST(a_login_with_the_old_pin_is_as_good_as_others_until_it_ends)
{
    struct kept before = log_in("co-pin");

    ck_assert_int_eq(passwd("co-pin", "new-pin", HOUR_S), QH_OK);
    ck_assert_int_eq(use(&before), QH_OK);
    ck_assert_uint_eq(judged.epoch, co()->epoch);
    ck_assert_int_eq(renew(&before), QH_OK);
    ck_assert_int_eq(use(&before), QH_OK);
    let_pass(HOUR_S);
    ck_assert_int_eq(use(&before), QH_ETICKET);
    ck_assert_int_eq(renew(&before), QH_ETICKET);
}
END_TEST

START_TEST(without_an_overlap_the_old_pin_ends_at_once)
{
    struct kept before = log_in("co-pin");

    ck_assert_int_eq(passwd("co-pin", "new-pin", 0), QH_OK);
    ck_assert_int_eq(use(&before), QH_ETICKET);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPIN);
    ck_assert_str_eq(co()->old_verifier, "");
}
END_TEST

START_TEST(a_second_change_ends_the_first_pin)
{
    struct kept first = log_in("co-pin");
    struct kept second;

    ck_assert_int_eq(passwd("co-pin", "new-pin", HOUR_S), QH_OK);
    second = log_in("new-pin");
    ck_assert_int_eq(passwd("new-pin", "third-pin", HOUR_S), QH_OK);
    ck_assert_int_eq(use(&first), QH_ETICKET);
    ck_assert_int_eq(use(&second), QH_OK);
    ck_assert_int_eq(passwd("third-pin", "last-pin", 0), QH_OK);
    ck_assert_int_eq(use(&second), QH_ETICKET);
}
END_TEST

START_TEST(an_overlap_can_be_ended_early)
{
    struct kept before = log_in("co-pin");
    struct kept new;

    ck_assert_int_eq(passwd("co-pin", "new-pin", HOUR_S), QH_OK);
    new = log_in("new-pin");
    ck_assert_int_eq(passwd("wrong", NULL, QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_END), QH_EPIN);
    ck_assert_int_eq(use(&before), QH_OK);
    ck_assert_int_eq(passwd("new-pin", NULL, QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_END), QH_OK);
    ck_assert_int_eq(use(&before), QH_ETICKET);
    ck_assert_int_eq(use(&new), QH_OK);
    ck_assert_int_eq(passwd("new-pin", NULL, QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_END), QH_OK);
    ck_assert_int_eq(passwd("new-pin", NULL, 0), QH_EPINRANGE); /* an empty PIN stays refused */
}
END_TEST

START_TEST(the_old_pin_is_for_logins_alone)
{
    ck_assert_int_eq(passwd("co-pin", "new-pin", HOUR_S), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK); /* it is known now */
    ck_assert_int_eq(passwd("co-pin", "mine-now", 0), QH_EPIN);
    ck_assert_int_eq(passwd("co-pin", NULL, QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_END), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "new-pin"), QH_OK);
}
END_TEST

START_TEST(a_wrong_pin_counts_once_for_both)
{
    ck_assert_int_eq(passwd("co-pin", "new-pin", HOUR_S), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_uint_eq(co()->logins.failed, 1);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPINLOCKED);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPINLOCKED);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "new-pin"), QH_EPINLOCKED);
}
END_TEST

START_TEST(a_lost_pin_is_replaced_with_and_without_overlap)
{
    struct kept before = log_in("co-pin");

    ck_assert_int_eq(init("new-pin", HOUR_S), QH_OK);
    ck_assert_int_eq(use(&before), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "new-pin"), QH_OK);
    ck_assert_int_eq(init("third-pin", 0), QH_OK);
    ck_assert_int_eq(use(&before), QH_ETICKET);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "new-pin"), QH_EPIN);
}
END_TEST

START_TEST(a_lagging_node_does_not_take_a_repetition_for_a_new_pin)
{
    struct kept before = log_in("co-pin");
    struct directory_role lagging = *co(), current, *seen;

    ck_assert_int_eq(init("new-pin", HOUR_S), QH_OK);
    seen = (struct directory_role *)(uintptr_t)co();
    current = *seen;
    *seen = lagging;
    ck_assert_int_eq(init("new-pin", HOUR_S), QH_EBUSY);
    *seen = current;
    ck_assert_int_eq(init("new-pin", HOUR_S), QH_OK);
    ck_assert_int_eq(use(&before), QH_OK);
}
END_TEST

START_TEST(an_overlap_has_a_limit_and_needs_new_nodes)
{
    const uint32_t most_s = QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S;

    ck_assert_int_eq(passwd("co-pin", "new-pin", most_s + 1), QH_ELIMIT);
    ck_assert_int_eq(passwd("co-pin", "new-pin", most_s), QH_OK);
    fixture_write_format(1);
    ck_assert_int_eq(passwd("new-pin", "other-pin", HOUR_S), QH_EUNSUPPORTED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "all nodes must run the new version"));
    ck_assert_int_eq(init("other-pin", HOUR_S), QH_EUNSUPPORTED);
    ck_assert_int_eq(passwd("new-pin", "other-pin", 0), QH_OK);
}
END_TEST

/* ---- the officer's lost password ---- */

static enum qh_err set_recovery(const struct secret *recovery)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__BackupSettings *settings = wire_zalloc(sizeof *settings);
    uint8_t public[RECOVERY_PUBLIC_SIZE];

    recovery_public(recovery, public);
    quadhsm__backup_settings__init(settings);
    settings->key = wire_bytes((struct bytes){public, sizeof public});
    message->op_case = QUADHSM__REQUEST__OP_BACKUP_SETTINGS;
    message->backup_settings = settings;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err reset(const struct secret *recovery, const char *password)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__PasswordReset *reset = wire_zalloc(sizeof *reset);

    quadhsm__password_reset__init(reset);
    reset->recovery = wire_bytes((struct bytes){secret_view(recovery), secret_size(recovery)});
    reset->new_password = pin_of(password);
    message->op_case = QUADHSM__REQUEST__OP_PASSWORD_RESET;
    message->password_reset = reset;
    return fixture_ask(message, 0, HSM_ROLE_NONE, dispatch_handle);
}

START_TEST(the_recovery_secret_replaces_the_officers_password)
{
    SECRET_SCOPED struct secret *recovery = NULL;
    SECRET_SCOPED struct secret *other = NULL;

    fixture_put_officer("the lost password");
    ck_assert_int_eq(recovery_new(&recovery), QH_OK);
    ck_assert_int_eq(recovery_new(&other), QH_OK);
    ck_assert_int_eq(reset(recovery, "a new password"), QH_EREFUSED); /* there is none yet */
    ck_assert_int_eq(set_recovery(recovery), QH_OK);
    ck_assert_int_eq(reset(other, "a new password"), QH_EPERM);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "the lost password"), QH_OK);
    ck_assert_int_eq(reset(recovery, "a new password"), QH_OK);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "a new password"), QH_OK);
    ck_assert_int_eq(reset(recovery, "another password"), QH_OK);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "a new password"), QH_EPIN);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_role");
    TCase *tcase = tcase_create("handle_role");

    tcase_set_timeout(tcase, TIMEOUT_S);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, for_a_time_both_pins_are_valid_and_logins_stay);
    tcase_add_test(tcase, an_opened_ticket_expires_with_its_pin);
    tcase_add_test(tcase, a_login_with_the_old_pin_is_as_good_as_others_until_it_ends);
    tcase_add_test(tcase, without_an_overlap_the_old_pin_ends_at_once);
    tcase_add_test(tcase, a_second_change_ends_the_first_pin);
    tcase_add_test(tcase, an_overlap_can_be_ended_early);
    tcase_add_test(tcase, the_old_pin_is_for_logins_alone);
    tcase_add_test(tcase, a_wrong_pin_counts_once_for_both);
    tcase_add_test(tcase, a_lost_pin_is_replaced_with_and_without_overlap);
    tcase_add_test(tcase, a_lagging_node_does_not_take_a_repetition_for_a_new_pin);
    tcase_add_test(tcase, an_overlap_has_a_limit_and_needs_new_nodes);
    tcase_add_test(tcase, the_recovery_secret_replaces_the_officers_password);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
