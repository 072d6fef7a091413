/* Tests that clients share the cache of PINs, and that the cache makes no guess cheaper. */
#include <stdio.h>

#include "node/login/login.h"
#include "tests/unit/fixture/admin_fixture.h"

#define TIMEOUT_S 120.0 /* Argon2id is slow under sanitizers */
#define PIN "co-pin"
#define TRIES 3u /* of each client in the fixture's partitions */
#define FLEET 16u
#define FLEET_FIRST 10u /* the id of the fleet's first client */

static unsigned hashes; /* runs of Argon2id that checked a PIN */

TEST_WRAPS(password_check);
__typeof__(password_check) __real_password_check;
QH_RESULT __wrap_password_check(const struct secret *password, const char *verifier)
{
    hashes++;
    return __real_password_check(password, verifier);
}

static void setup(void)
{
    fixture_setup();
    for (unsigned i = 0; i < FLEET; i++) {
        char name[16];

        (void)snprintf(name, sizeof name, "app%u", i);
        hsm_put_client(fixture.store, fixture.keyring, (uint8_t)(FLEET_FIRST + i), name, 3, false);
    }
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
    fixture_init_role(HSM_ROLE_CO, PIN);
    fixture.answered = fixture.slow = hashes = 0;
}

static void begin(unsigned client, const char *pin)
{
    fixture_begin(fixture_login(HSM_ROLE_CO, pin), (uint8_t)client, HSM_ROLE_NONE, dispatch_handle);
}

static enum qh_err run_slow(void)
{
    unsigned before = fixture.answered;

    fixture_run_slow();
    fixture_apply();
    ck_assert_uint_eq(fixture.answered, before + 1);
    return (enum qh_err)fixture.answer->error;
}

/* Put the PIN into the cache. From here on, the test runs the slow worker. */
static void warm_up(void)
{
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_CO, PIN), QH_OK);
    fixture.answered = hashes = 0;
    fixture.slow_waits = true;
}

static unsigned failures(void)
{
    return fixture_partition(3)->roles[HSM_ROLE_CO].logins.failed;
}

START_TEST(a_pin_that_one_client_has_proved_needs_no_hash_for_the_others)
{
    warm_up();
    for (unsigned i = 0; i < FLEET; i++) {
        ck_assert_int_eq(fixture_log_in((uint8_t)(FLEET_FIRST + i), HSM_ROLE_CO, PIN), QH_OK);
    }
    ck_assert_uint_eq(hashes, 0);
}
END_TEST

/* Each client has more processes than tries. */
START_TEST(logins_that_wait_together_need_one_hash)
{
    unsigned count = FLEET * (TRIES + 1);

    fixture.slow_waits = true;
    for (unsigned i = 0; i < count; i++) {
        begin(FLEET_FIRST + i % FLEET, PIN);
    }
    for (unsigned i = 0; i < count; i++) {
        ck_assert_int_eq(run_slow(), QH_OK);
    }
    ck_assert_uint_eq(hashes, 1);
}
END_TEST

START_TEST(a_waiting_login_holds_no_secret_memory_and_no_clear_pin)
{
    const struct login *login;

    fixture.slow_waits = true;
    begin(USER, PIN);
    login = fixture.waiting->state;
    ck_assert_ptr_null(login->pin);
    ck_assert_ptr_null(memmem(login, sizeof *login, PIN, strlen(PIN)));
    ck_assert_int_eq(run_slow(), QH_OK);
}
END_TEST

START_TEST(the_longest_pin_survives_the_wait)
{
    char pin[PIN_SIZE_MAX + 1] = "";

    memset(pin, 'x', PIN_SIZE_MAX);
    fixture_init_role(HSM_ROLE_CO, pin);
    fixture.slow_waits = true;
    begin(USER, pin);
    ck_assert_ptr_null(((const struct login *)fixture.waiting->state)->pin);
    ck_assert_int_eq(run_slow(), QH_OK);
}
END_TEST

/* If the right PIN were answered at once here, its speed would pick it out of any number of
 * guesses, from one client or from many. */
START_TEST(after_a_miss_no_guess_is_answered_before_the_hash)
{
    warm_up();
    begin(USER, "1111");
    begin(USER, PIN);
    begin(FLEET_FIRST, PIN);
    ck_assert_uint_eq(fixture.answered, 0);
    ck_assert_int_eq(run_slow(), QH_EPIN);
    ck_assert_uint_eq(hashes, 1);
    ck_assert_int_eq(run_slow(), QH_OK);
    ck_assert_int_eq(run_slow(), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, PIN), QH_OK); /* at once again */
    ck_assert_uint_eq(hashes, 1);
}
END_TEST

START_TEST(a_miss_for_one_role_does_not_delay_another_role)
{
    fixture_init_role(HSM_ROLE_CU, "cu-pin");
    warm_up();
    fixture_begin(fixture_login(HSM_ROLE_CU, "1111"), USER, HSM_ROLE_NONE, dispatch_handle);
    begin(USER, PIN);
    ck_assert_uint_eq(fixture.answered, 1);
    ck_assert_int_eq(fixture.answer->error, QH_OK);
    ck_assert_int_eq(run_slow(), QH_EPIN);
}
END_TEST

/* A worker drops other requests if their time is over or their connection is closed. */
START_TEST(a_guess_that_has_missed_the_cache_cannot_be_withdrawn)
{
    Quadhsm__Request *message = fixture_login(HSM_ROLE_CO, "1111");

    warm_up();
    message->timeout_ms = 1;
    fixture_begin(message, USER, HSM_ROLE_NONE, dispatch_handle);
    ck_assert(fixture.waiting->must_run);
    fixture.waiting->deadline_ms = 0;
    ck_assert_int_eq(run_slow(), QH_EPIN);
    ck_assert_uint_eq(failures(), 1);
}
END_TEST

START_TEST(parallel_guesses_lock_the_client_before_its_right_pin_is_tried)
{
    static const char *const guesses[] = {"1111", "2222", "3333", "4444", PIN};
    static const enum qh_err answers[] = {QH_EPIN, QH_EPIN, QH_EPINLOCKED, QH_EPINLOCKED,
                                          QH_EPINLOCKED};

    warm_up();
    for (unsigned i = 0; i < 5; i++) {
        begin(USER, guesses[i]);
    }
    for (unsigned i = 0; i < 5; i++) {
        ck_assert_int_eq(run_slow(), answers[i]);
    }
    ck_assert_uint_eq(hashes, TRIES);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, PIN), QH_EPINLOCKED);
    ck_assert_int_eq(fixture_log_in(FLEET_FIRST, HSM_ROLE_CO, PIN), QH_OK);
}
END_TEST

START_TEST(without_a_majority_the_cache_answers_no_client_whose_tries_are_pending)
{
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, PIN), QH_OK);
    fixture.no_majority = true;
    atomic_store(&fixture.node.has_leader, false);
    for (unsigned i = 0; i < TRIES; i++) {
        ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "1111"), QH_ENOQUORUM);
    }
    hashes = 0;
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "2222"), QH_ENOQUORUM);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, PIN), QH_ENOQUORUM);
    ck_assert_int_eq(fixture_log_in(FLEET_FIRST, HSM_ROLE_CO, PIN), QH_OK);
    ck_assert_uint_eq(hashes, 0);
}
END_TEST

START_TEST(a_client_of_another_partition_gets_nothing_from_the_cache)
{
    hsm_put_client(fixture.store, fixture.keyring, 9, "stranger", 5, false);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
    warm_up();
    ck_assert_int_eq(fixture_log_in(9, HSM_ROLE_CO, PIN), QH_ENOTFOUND);
}
END_TEST

START_TEST(a_login_is_checked_again_by_a_pin_that_was_set_during_the_wait)
{
    fixture.slow_waits = true;
    begin(USER, "new-pin");
    begin(USER, "a-guess");
    fixture.slow_waits = false;
    fixture_init_role(HSM_ROLE_CO, "new-pin");
    ck_assert_int_eq(run_slow(), QH_OK);
    ck_assert_uint_eq(failures(), 0);
    ck_assert_int_eq(run_slow(), QH_EPIN);
    ck_assert_uint_eq(failures(), 1);
}
END_TEST

START_TEST(a_pin_that_is_changed_during_the_wait_costs_no_try)
{
    fixture.slow_waits = true;
    begin(USER, PIN);
    fixture.slow_waits = false;
    fixture_init_role(HSM_ROLE_CO, "new-pin");
    ck_assert_int_eq(run_slow(), QH_ECONFLICT);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "new-pin"), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "new-pin"), QH_OK);
    ck_assert_uint_eq(fixture.quick, 1);
}
END_TEST

/* The fleet has started with a wrong PIN once. Now all its logins change the same record. */
START_TEST(a_fleet_clears_its_failures_at_the_same_time)
{
    uint8_t partition[PARTITION_ID_SIZE], ids[FLEET][CLIENT_ID_SIZE];
    Qhrec__Logins__ByClient clients[FLEET], *list[FLEET];
    struct record_key key;
    Qhrec__Logins record;

    _Static_assert(FLEET > CHANGE_ATTEMPTS_MAX, "more rivals than an ordinary change outlasts");
    qhrec__logins__init(&record);
    for (unsigned i = 0; i < FLEET; i++) {
        qhrec__logins__by_client__init(&clients[i]);
        clients[i].client = hsm_id(ids[i], CLIENT_ID_SIZE, (uint8_t)(FLEET_FIRST + i));
        clients[i].failed = 1;
        list[i] = &clients[i];
    }
    record.n_clients = FLEET;
    record.clients = list;
    memset(partition, 3, sizeof partition);
    key = record_key_logins(partition, HSM_ROLE_CO);
    fixture_put(&key, &record.base);
    for (unsigned i = 0; i < FLEET; i++) {
        begin(FLEET_FIRST + i, PIN);
    }
    fixture_apply();
    ck_assert_uint_eq(fixture.answered, FLEET);
    ck_assert_uint_eq(fixture_partition(3)->roles[HSM_ROLE_CO].logins.client_count, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("login_verify");
    TCase *tcase = tcase_create("login_verify");

    tcase_set_timeout(tcase, TIMEOUT_S);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, a_pin_that_one_client_has_proved_needs_no_hash_for_the_others);
    tcase_add_test(tcase, logins_that_wait_together_need_one_hash);
    tcase_add_test(tcase, a_waiting_login_holds_no_secret_memory_and_no_clear_pin);
    tcase_add_test(tcase, the_longest_pin_survives_the_wait);
    tcase_add_test(tcase, after_a_miss_no_guess_is_answered_before_the_hash);
    tcase_add_test(tcase, a_miss_for_one_role_does_not_delay_another_role);
    tcase_add_test(tcase, a_guess_that_has_missed_the_cache_cannot_be_withdrawn);
    tcase_add_test(tcase, parallel_guesses_lock_the_client_before_its_right_pin_is_tried);
    tcase_add_test(tcase, without_a_majority_the_cache_answers_no_client_whose_tries_are_pending);
    tcase_add_test(tcase, a_client_of_another_partition_gets_nothing_from_the_cache);
    tcase_add_test(tcase, a_login_is_checked_again_by_a_pin_that_was_set_during_the_wait);
    tcase_add_test(tcase, a_pin_that_is_changed_during_the_wait_costs_no_try);
    tcase_add_test(tcase, a_fleet_clears_its_failures_at_the_same_time);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
