/* Tests the limit on connections per client certificate, and the error for a client above the
 * limit. */
#include "node/port/connection_quota.h"

#include "tests/unit/fixture/node_fixture.h"

#define SHARE 2u

/* ---- The count. */

static const uint8_t first[FINGERPRINT_SIZE] = {1}, second[FINGERPRINT_SIZE] = {1, [31] = 1};

START_TEST(each_certificate_has_a_quota_of_its_own)
{
    struct connection_quota *quota;

    ck_assert_int_eq(connection_quota_new(SHARE, &quota), QH_OK);
    for (unsigned i = 0; i < SHARE; i++) {
        ck_assert_int_eq(connection_quota_take(quota, first), QH_OK);
        ck_assert_int_eq(connection_quota_take(quota, second), QH_OK); /* in the same bucket */
    }
    ck_assert_int_eq(connection_quota_take(quota, first), QH_EBUSY);
    connection_quota_release(quota, first);
    ck_assert_int_eq(connection_quota_take(quota, first), QH_OK);
    ck_assert_int_eq(connection_quota_take(quota, second), QH_EBUSY);
    for (unsigned i = 0; i < SHARE; i++) {
        connection_quota_release(quota, first);
        connection_quota_release(quota, second);
    }
    connection_quota_free(quota);
}
END_TEST

/* ---- The client port. */

static struct fixture_client clients[SHARE];

static void begin(void)
{
    fixture_begin();
    fixture.config.client_connections_max = SHARE;
    fixture_start_workers(1);
    fixture_start_services();
    for (unsigned i = 0; i < SHARE; i++) {
        fixture_connect(&clients[i], "app");
        ck_assert_int_eq(fixture_ping(&clients[i]), QH_OK);
    }
}

static void end(void)
{
    for (unsigned i = 0; i < SHARE; i++) {
        fixture_hang_up(&clients[i]);
    }
    fixture_end();
}

START_TEST(a_client_beyond_its_quota_is_told_that_the_node_is_busy)
{
    struct fixture_client more;

    fixture_connect(&more, "app");
    ck_assert_int_eq(fixture_ping(&more), QH_EBUSY);
    ck_assert_int_eq(fixture_ping(&more), -1); /* that was the end of the connection */
    fixture_hang_up(&more);
    ck_assert(fixture_until_logged("limits.connections_per_client"));
    for (unsigned i = 0; i < SHARE; i++) {
        ck_assert_int_eq(fixture_ping(&clients[i]), QH_OK);
    }
}
END_TEST

START_TEST(another_client_still_gets_in)
{
    struct fixture_client other;

    fixture_make_client("other", "client:other");
    fixture_enroll("other", 2, false, 0);
    fixture_connect(&other, "other");
    ck_assert_int_eq(fixture_ping(&other), QH_OK);
    fixture_hang_up(&other);
}
END_TEST

static bool gets_in(void *data)
{
    (void)data;
    return fixture_alive();
}

START_TEST(a_closed_connection_makes_room)
{
    fixture_hang_up(&clients[0]);
    ck_assert(fixture_until(gets_in, NULL));
    fixture_connect(&clients[0], "app"); /* for end() */
}
END_TEST

START_TEST(a_refused_connection_that_asks_nothing_is_closed)
{
    struct fixture_client more;
    uint8_t byte;

    fixture_connect(&more, "app");
    ck_assert(!fixture_read(&more, &byte, 1));
    fixture_hang_up(&more);
    ck_assert(fixture_until_logged("limits.connections_per_client"));
}
END_TEST

START_TEST(refused_connections_take_few_places)
{
    static struct fixture_client more[CONN_REFUSED_MAX + 1];
    uint8_t byte;

    for (unsigned i = 0; i <= CONN_REFUSED_MAX; i++) {
        fixture_connect(&more[i], "app");
    }
    ck_assert(!fixture_read(&more[CONN_REFUSED_MAX], &byte, 1));
    for (unsigned i = 0; i <= CONN_REFUSED_MAX; i++) {
        fixture_hang_up(&more[i]);
    }
    ck_assert_int_eq(fixture_ping(&clients[0]), QH_OK);
}
END_TEST

static Suite *make_suite(void)
{
    Suite *suite = suite_create("shares");
    TCase *group = tcase_create("count");

    tcase_add_test(group, each_certificate_has_a_quota_of_its_own);
    suite_add_tcase(suite, group);
    group = tcase_create("port");
    tcase_add_checked_fixture(group, begin, end);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, a_client_beyond_its_quota_is_told_that_the_node_is_busy);
    tcase_add_test(group, another_client_still_gets_in);
    tcase_add_test(group, a_closed_connection_makes_room);
    tcase_add_test(group, a_refused_connection_that_asks_nothing_is_closed);
    tcase_add_test(group, refused_connections_take_few_places);
    suite_add_tcase(suite, group);
    return suite;
}

TEST_MAIN_WITH_THREADS()
{
    return test_main(make_suite());
}
