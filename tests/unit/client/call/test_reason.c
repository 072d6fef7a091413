/* Tests what the library logs about its calls. */
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "client/core/message.h"
#include "client/core/reason.h"
#include "tests/unit/fixture/client_fixture.h"
#include "tests/unit/fixture/syslog_fixture.h"
#include "wire/frame.h"

START_TEST(a_wrong_configuration_is_named_in_one_line)
{
    char path[300];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/client.yaml", dir);
    file = fopen(path, "w");
    ck_assert_int_gt(fputs("timeout: 5\nspeed: 9\n", file), 0);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(quadhsm_open(path, &handle), QUADHSM_ECONFIG);
    SYSLOG_HAS("quadhsm_open: /", "client.yaml:1: ", "; /", "client.yaml:2: speed");
    SYSLOG_IS_EMPTY();
}
END_TEST

START_TEST(a_failover_is_no_error_and_the_loss_of_all_nodes_is)
{
    open_ready(2);
    peer_kill(peers[0]);
    ck_assert_int_eq(call_random(), QH_OK);
    SYSLOG_HAS("<12>", "have left region east");
    SYSLOG_IS_EMPTY();
    peer_kill(peers[1]);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 200), QUADHSM_OK);
    ck_assert_int_ne(call_random(), QH_OK);
    SYSLOG_HAS("<11>", "request random: ", "`quadhsm client check`");
}
END_TEST

START_TEST(a_refusal_has_the_reason_of_the_node)
{
    open_ready(1);
    peer_set_error(peers[0], QH_EREFUSED, "rule 7\nforbids it");
    ck_assert_int_eq(call_use(0), QH_EREFUSED);
    SYSLOG_HAS("request use: rule 7; forbids it");
}
END_TEST

/* The node has the first change, lacks the second, and is not reported after the third. */
static uint32_t answer_restrictions(unsigned asked, const Quadhsm__Request *request,
                                    Quadhsm__Response *response)
{
    Quadhsm__ClusterState *state;

    response->revision = 100 + asked / 2;
    if (request->op_case != QUADHSM__REQUEST__OP_CLUSTER_STATUS) {
        return QH_OK;
    }
    state = wire_message_new(&quadhsm__cluster_state__descriptor);
    state->nodes = wire_zalloc(sizeof *state->nodes);
    state->nodes[state->n_nodes++] = wire_message_new(&quadhsm__cluster_node__descriptor);
    state->nodes[0]->node = wire_string("far");
    state->nodes[0]->confirmed = 100;
    response->result_case = QUADHSM__RESPONSE__RESULT_CLUSTER;
    response->cluster = state;
    return asked < 4 ? QH_OK : QH_EREFUSED;
}

static void revoke_client(void)
{
    Quadhsm__ClientRevoke message;
    Quadhsm__Request request = MESSAGE_REQUEST(CLIENT_REVOKE, client_revoke, &message);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;

    quadhsm__client_revoke__init(&message);
    ck_assert_int_eq(client_call(handle, &request, &response), QH_OK);
}

START_TEST(a_restriction_logs_the_nodes_that_lack_it)
{
    open_ready(1);
    peer_set_revision(peers[0], 200);
    peer_set_answer(peers[0], answer_restrictions);
    revoke_client();
    SYSLOG_IS_EMPTY();
    revoke_client();
    SYSLOG_HAS("<12>", "client_revoke was made", "forbids: far;");
    revoke_client();
    SYSLOG_HAS("request cluster_status");
    SYSLOG_HAS("<12>", "unknown whether all nodes have it");
}
END_TEST

START_TEST(errors_about_data_and_pins_are_not_logged)
{
    static const enum qh_err errors[] = {QH_EPIN, QH_ESIGNATURE, QH_ECIPHERTEXT, QH_EWRAPPED};

    open_ready(1);
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        peer_set_error(peers[0], errors[i], "the padding is wrong");
        ck_assert_int_eq(call_use(0), errors[i]);
    }
    SYSLOG_IS_EMPTY();
}
END_TEST

/* The module tries a user's name in one role, and then in the other. */
static void fail_and_then(enum qh_err second)
{
    reason_begin();
    peer_set_error(peers[0], QH_EPERM, "not this role");
    ck_assert_int_eq(call_use(0), QH_EPERM);
    peer_set_error(peers[0], second, NULL);
    ck_assert_int_eq(call_use(0), second);
}

START_TEST(the_module_keeps_only_a_reason_that_still_counts)
{
    open_ready(1);
    fail_and_then(QH_OK);
    ck_assert_ptr_null(reason_end(false));
    fail_and_then(QH_OK);
    ck_assert_pstr_eq(reason_end(true), "not this role");
    fail_and_then(QH_EPIN);
    ck_assert_ptr_null(reason_end(true));
    SYSLOG_IS_EMPTY();
}
END_TEST

START_TEST(a_client_that_no_node_knows_hears_that_it_was_revoked)
{
    open_ready(1);
    peer_set_error(peers[0], QH_ENOTENROLLED, NULL);
    ck_assert_int_eq(call_random(), QH_ENOTENROLLED);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "revoked"));
    SYSLOG_HAS("revoked");
}
END_TEST

START_TEST(a_cache_that_cannot_be_written_is_a_warning)
{
    struct client_config *config = config_for(1, "east");
    const char *message;

    ck_assert_int_gt(asprintf(&config->cache, "%s/ca.crt/cache", dir), 0);
    peer_set_list(peers[0], 5, peers, PEERS);
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
    ck_assert_int_eq(call_random(), QH_OK);
    WAIT_UNTIL(*(message = syslog_next()) != '\0');
    ck_assert_ptr_nonnull(strstr(message, "<12>"));
    ck_assert_ptr_nonnull(strstr(message, "ca.crt/cache: Not a directory"));
}
END_TEST

/* Skip the lines of the probes. */
static bool trace_has(const char *text)
{
    const char *message;

    while (*(message = syslog_next()) != '\0' && strstr(message, text) == NULL) {
    }
    return *message != '\0';
}

START_TEST(the_trace_has_requests_nodes_and_times)
{
    syslog_wish("trace");
    open_ready(1);
    ck_assert(trace_has("connecting to 127."));
    ck_assert(!trace_has("request use"));
    ck_assert_int_eq(call_use(0), QH_OK);
    ck_assert(trace_has("request use: QH_OK from alpha in "));
    peer_set_error(peers[0], QH_ELOCKED, "locked out");
    ck_assert_int_eq(call_use(0), QH_ELOCKED);
    ck_assert(trace_has("request use: alpha fails: locked out"));
}
END_TEST

START_TEST(a_cache_that_names_another_file_is_a_warning)
{
    struct client_config *config = config_for(1, "east");
    const char *message;

    config->cache = strdup(config->key);
    peer_set_list(peers[0], 5, peers, PEERS);
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
    ck_assert_int_eq(call_random(), QH_OK);
    WAIT_UNTIL(*(message = syslog_next()) != '\0');
    ck_assert_ptr_nonnull(strstr(message, ".key is left alone, because it is not a cache"));
}
END_TEST

START_TEST(a_lack_of_descriptors_is_named)
{
    struct rlimit before, few;
    int lowest_free;
    enum qh_err err;

    ck_assert_int_eq(client_open_config(config_for(1, "east"), &handle), QH_OK);
    quadhsm_forbid_threads(handle);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 200), QUADHSM_OK);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    lowest_free = open("/dev/null", O_RDONLY);
    ck_assert_int_eq(close(lowest_free), 0);
    few = (struct rlimit){.rlim_cur = (rlim_t)lowest_free, .rlim_max = before.rlim_max};
    (void)setrlimit(RLIMIT_NOFILE, &few);
    err = call_random();
    (void)setrlimit(RLIMIT_NOFILE, &before);
    ck_assert_int_eq(err, QH_ESYSTEM);
    SYSLOG_HAS("Too many open files");
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("reason");
    TCase *tests = tcase_create("reason");

    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_add_checked_fixture(tests, syslog_set_up, syslog_tear_down);
    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, a_wrong_configuration_is_named_in_one_line);
    tcase_add_test(tests, a_failover_is_no_error_and_the_loss_of_all_nodes_is);
    tcase_add_test(tests, a_refusal_has_the_reason_of_the_node);
    tcase_add_test(tests, a_lack_of_descriptors_is_named);
    tcase_add_test(tests, a_restriction_logs_the_nodes_that_lack_it);
    tcase_add_test(tests, errors_about_data_and_pins_are_not_logged);
    tcase_add_test(tests, the_module_keeps_only_a_reason_that_still_counts);
    tcase_add_test(tests, a_client_that_no_node_knows_hears_that_it_was_revoked);
    tcase_add_test(tests, a_cache_that_cannot_be_written_is_a_warning);
    tcase_add_test(tests, a_cache_that_names_another_file_is_a_warning);
    tcase_add_test(tests, the_trace_has_requests_nodes_and_times);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
