/* Tests that a handle which no node serves takes over the changed files of its folder. */
#include "client/cluster/reread.h"

#include <stdio.h>
#include <string.h>

#include "client/policy/health.h"
#include "tests/lib/certs.h"
#include "tests/unit/fixture/client_fixture.h"

static char path[300];

static void configure(const struct peer *peer)
{
    char fresh[310];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/client.yaml", dir);
    (void)snprintf(fresh, sizeof fresh, "%s.new", path);
    file = fopen(fresh, "w");
    ck_assert_int_gt(fprintf(file,
                             "endpoints: [\"127.0.0.1:%u\"]\nca: ca.crt\ncertificate: app.crt\n"
                             "key: app.key\n",
                             peer_port(peer)),
                     0);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(rename(fresh, path), 0);
}

static void open_folder(void)
{
    configure(peers[0]);
    ck_assert_msg(quadhsm_open(path, &handle) == QUADHSM_OK, "%s", quadhsm_error_detail());
    ck_assert_int_eq(call_random(), QH_OK);
}

START_TEST(a_new_address_in_the_configuration_is_used)
{
    open_folder();
    peer_kill(peers[0]);
    configure(peers[1]);
    WAIT_UNTIL(call_random() == QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "beta");
}
END_TEST

START_TEST(a_node_that_is_cut_off_does_not_hide_a_new_address)
{
    peer_set_leaderless(peers[0], HEALTH_ELECTION_MS);
    open_folder();
    peer_set_error(peers[0], QH_EBUSY, NULL);
    configure(peers[1]);
    WAIT_UNTIL(call_random() == QH_OK);
}
END_TEST

static bool is_refused_as(const char *clause)
{
    return call_random() == QH_ENOTENROLLED && strstr(quadhsm_error_detail(), clause) != NULL;
}

START_TEST(a_client_that_was_enrolled_again_uses_its_new_key)
{
    unsigned accepted;

    open_folder();
    peer_set_readiness(peers[0], QUADHSM__READINESS__READINESS_UNINITIALIZED);
    peer_set_error(peers[0], QH_ENOTENROLLED, NULL);
    ck_assert(is_refused_as("app, from"));
    accepted = peer_accepted(peers[0]);
    certs_make_subject(dir, "app", "client:again");
    WAIT_UNTIL(is_refused_as("again, from"));
    peer_set_error(peers[0], 0, NULL);
    WAIT_UNTIL(call_random() == QH_OK && peer_accepted(peers[0]) > accepted);
}
END_TEST

START_TEST(a_node_that_is_cut_off_does_not_hide_a_new_certificate)
{
    unsigned accepted;

    peer_set_list(peers[0], 1, peers, 2);
    open_folder();
    WAIT_UNTIL(probed("beta", QUADHSM_READY));
    peer_set_leaderless(peers[0], HEALTH_ELECTION_MS);
    peer_set_readiness(peers[1], QUADHSM__READINESS__READINESS_UNINITIALIZED);
    accepted = peer_accepted(peers[0]);
    certs_make_subject(dir, "app", "client:again");
    WAIT_UNTIL(call_random() == QH_OK && peer_accepted(peers[0]) > accepted);
    peer_set_error(peers[0], QH_ENOTENROLLED, NULL);
    peer_set_error(peers[1], QH_ENOTENROLLED, NULL);
    WAIT_UNTIL(is_refused_as("again, from"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("reread");
    TCase *tcase = tcase_create("reread");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, a_new_address_in_the_configuration_is_used);
    tcase_add_test(tcase, a_client_that_was_enrolled_again_uses_its_new_key);
    tcase_add_test(tcase, a_node_that_is_cut_off_does_not_hide_a_new_address);
    tcase_add_test(tcase, a_node_that_is_cut_off_does_not_hide_a_new_certificate);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
