/* Tests that a client stays away from the nodes that its owner has named. */
#include "client/cluster/avoid.h"

#include <string.h>

#include "tests/unit/fixture/client_fixture.h"

static const struct {
    const char *list, *node, *host;
    bool avoided;
} rows[] = {
    {NULL, "alpha", "10.0.0.1", false},
    {"", "", "10.0.0.1", false},
    {",, ,", "", "10.0.0.1", false},
    {"alpha", "alpha", "10.0.0.1", true},
    {"alpha2,alph", "alpha", "10.0.0.1", false},
    {",beta, 10.0.0.1\r\n", "", "10.0.0.1", true},
    {"10.0.0.10", "", "10.0.0.1", false},
    {"10.0.0.1:7600", "", "10.0.0.1", true},
    {"HSM.example.", "", "hsm.example", true},
    {"fd00:0::1", "", "fd00::1", true},
    {"[fd00::1]:7600", "", "fd00::1", true},
    {"fd00::1:7600", "", "fd00::1", false},
};

START_TEST(a_list_matches_whole_names_and_hosts_in_any_spelling)
{
    ck_assert(avoid_has(rows[_i].list, rows[_i].node, rows[_i].host) == rows[_i].avoided);
}
END_TEST

START_TEST(an_avoided_host_gets_no_call_although_it_is_the_only_one)
{
    struct client_config *config = peer_config(dir, "app", &peers[0], 1);

    config->avoid = strdup(_i == 0 ? "10.0.0.1" : config->endpoints[0].host);
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
    if (_i == 1) {
        ck_assert_int_eq(quadhsm_set_timeout(handle, 300), QUADHSM_OK);
    }
    ck_assert((call_random() == QH_OK) == (_i == 0));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("avoid");
    TCase *list = tcase_create("list"), *calls = tcase_create("calls");

    tcase_add_loop_test(list, a_list_matches_whole_names_and_hosts_in_any_spelling, 0,
                        sizeof rows / sizeof rows[0]);
    tcase_set_timeout(calls, 60);
    tcase_add_checked_fixture(calls, set_up, tear_down);
    tcase_add_loop_test(calls, an_avoided_host_gets_no_call_although_it_is_the_only_one, 0, 2);
    suite_add_tcase(suite, list);
    suite_add_tcase(suite, calls);
    return test_main(suite);
}
