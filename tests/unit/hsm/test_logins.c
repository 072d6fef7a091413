/* Tests how failed logins are counted and cleared, and when they lock, on both sides of each
 * limit. */
#include "hsm/logins.h"

#include "tests/unit/fixture/hsm_fixture.h"

static const struct logins_rule user = {HSM_ROLE_CO, 3, 5};
static const struct logins_rule officer = {HSM_ROLE_SO, 0, 0};
static struct directory_logins logins;

static void setup(void)
{
    memset(&logins, 0, sizeof logins);
}

static const uint8_t *client(uint8_t fill)
{
    static uint8_t ids[256][CLIENT_ID_SIZE];

    memset(ids[fill], fill, CLIENT_ID_SIZE);
    return ids[fill];
}

static void wrong(uint8_t fill, unsigned times)
{
    while (times-- > 0) {
        logins_count(&logins, &user, client(fill), 0, NOW_MS);
    }
}

static uint32_t left(uint8_t fill)
{
    return logins_tries_left(&logins, &user, client(fill), NOW_MS);
}

START_TEST(a_client_is_locked_after_its_own_tries)
{
    ck_assert_uint_eq(left(1), 3);
    wrong(1, 2);
    ck_assert_uint_eq(left(1), 1);
    wrong(1, 1);
    ck_assert_uint_eq(left(1), 0);
    ck_assert_uint_eq(logins_failed(&logins, &user, client(1)), 3);
    ck_assert_uint_eq(left(2), 2); /* of the 5 of all */
    ck_assert(!logins_locked(&logins, &user, NOW_MS));
}
END_TEST

START_TEST(all_are_locked_after_the_tries_of_all)
{
    wrong(1, 2);
    wrong(2, 2);
    ck_assert_uint_eq(left(3), 1);
    wrong(3, 1);
    ck_assert_uint_eq(left(4), 0);
    ck_assert(logins_locked(&logins, &user, NOW_MS));
}
END_TEST

START_TEST(the_right_pin_takes_back_the_clients_own_failures)
{
    wrong(1, 2);
    wrong(2, 1);
    logins_clear(&logins, &user, client(1));
    ck_assert_uint_eq(logins.failed, 1);
    ck_assert_uint_eq(left(1), 3);
    ck_assert_uint_eq(left(2), 2);
    ck_assert(!logins_empty(&logins));
    logins_clear(&logins, &user, client(9)); /* without any */
    ck_assert_uint_eq(logins.failed, 1);
    logins_clear(&logins, &user, client(2));
    ck_assert(logins_empty(&logins));
}
END_TEST

START_TEST(client_that_failed_longest_ago_is_forgotten_but_stays_in_the_sum)
{
    const struct logins_rule many = {HSM_ROLE_CO, 10, 1000};

    for (unsigned i = 0; i < 64; i++) {
        logins_count(&logins, &many, client((uint8_t)i), 0, NOW_MS);
    }
    logins_count(&logins, &many, client(0), 0, NOW_MS); /* now the latest */
    logins_count(&logins, &many, client(100), 0, NOW_MS);
    ck_assert_uint_eq(logins.client_count, 64);
    ck_assert_uint_eq(logins.failed, 66);
    ck_assert_uint_eq(logins_failed(&logins, &many, client(0)), 2);
    ck_assert_uint_eq(logins_failed(&logins, &many, client(1)), 0);
    ck_assert_uint_eq(logins_failed(&logins, &many, client(2)), 1);
    ck_assert_uint_eq(logins_failed(&logins, &many, client(100)), 1);
}
END_TEST

#define START_MS 5000u /* of the monotonic clock */

static uint32_t officer_left(uint64_t now_ms)
{
    return logins_tries_left(&logins, &officer, client(1), now_ms);
}

static void officer_fails(uint64_t now_ms, uint64_t now_unix_ms)
{
    logins_count(&logins, &officer, client(1), now_ms, now_unix_ms);
}

START_TEST(the_security_officer_waits_after_three)
{
    officer_fails(START_MS, NOW_MS);
    officer_fails(START_MS, NOW_MS);
    ck_assert_uint_eq(officer_left(START_MS), 1);
    officer_fails(START_MS, NOW_MS);
    ck_assert(logins_locked(&logins, &officer, START_MS));
    ck_assert_uint_eq(officer_left(START_MS + 59999), 0);
    ck_assert_uint_eq(officer_left(START_MS + 60000), 1);
    officer_fails(START_MS + 60000, NOW_MS + 60000);
    ck_assert_uint_eq(officer_left(START_MS + 119999), 0);
    logins_clear(&logins, &officer, client(1));
    ck_assert(logins_empty(&logins));
    ck_assert_uint_eq(officer_left(START_MS), 3);
}
END_TEST

START_TEST(no_wall_clock_changes_how_long_the_security_officer_waits)
{
    static const uint64_t clocks_ms[] = {0, NOW_MS - 864000000u, NOW_MS, NOW_MS + 864000000u};

    for (unsigned i = 0; i < sizeof clocks_ms / sizeof clocks_ms[0]; i++) {
        setup();
        for (unsigned j = 0; j < 3; j++) {
            officer_fails(START_MS, clocks_ms[i]);
        }
        /* The first release reads this field. */
        ck_assert_uint_eq(logins.blocked_until_unix_ms, clocks_ms[i] + LOGINS_SO_WAIT_MS);
        ck_assert_uint_eq(officer_left(START_MS + 59999), 0);
        ck_assert_uint_eq(officer_left(START_MS + 60000), 1);
    }
}
END_TEST

START_TEST(a_damaged_record_locks_the_security_officer_for_ever)
{
    logins.failed = UINT32_MAX;
    logins.blocked_until_unix_ms = LOGINS_FOREVER;
    ck_assert_uint_eq(officer_left(UINT64_MAX), 0);
}
END_TEST

START_TEST(a_damaged_count_stays_locked)
{
    logins.failed = UINT32_MAX;
    wrong(1, 1);
    ck_assert_uint_eq(logins.failed, UINT32_MAX);
    ck_assert_uint_eq(left(1), 0);
}
END_TEST

START_TEST(it_is_read_as_it_was_sealed)
{
    struct keyring *keyring = hsm_keyring(1);
    struct record_key key = record_key_logins(hsm_cluster, HSM_ROLE_CO);
    struct directory_logins read;
    ProtobufCMessage *message;
    struct buffer value;

    wrong(1, 2);
    wrong(2, 1);
    logins.blocked_until_unix_ms = 77;
    ck_assert_int_eq(logins_seal(keyring, &key, (struct bytes){NULL, 0}, &logins, &value), QH_OK);
    ck_assert_int_eq(record_open(keyring, record_key_bytes(&key), buffer_bytes(value),
                                 &qhrec__logins__descriptor, &message),
                     QH_OK);
    ck_assert_int_eq(logins_read((const Qhrec__Logins *)message, &read), QH_OK);
    ck_assert_mem_eq(&read, &logins, sizeof read);
    wire_message_free(message);
    buffer_free(&value);
    keyring_free(keyring);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("logins");
    TCase *tcase = tcase_create("logins");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, a_client_is_locked_after_its_own_tries);
    tcase_add_test(tcase, all_are_locked_after_the_tries_of_all);
    tcase_add_test(tcase, the_right_pin_takes_back_the_clients_own_failures);
    tcase_add_test(tcase, client_that_failed_longest_ago_is_forgotten_but_stays_in_the_sum);
    tcase_add_test(tcase, the_security_officer_waits_after_three);
    tcase_add_test(tcase, no_wall_clock_changes_how_long_the_security_officer_waits);
    tcase_add_test(tcase, a_damaged_record_locks_the_security_officer_for_ever);
    tcase_add_test(tcase, a_damaged_count_stays_locked);
    tcase_add_test(tcase, it_is_read_as_it_was_sealed);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
