/* Tests logins that one node refuses and another accepts, and how such logins end. */
#include <string.h>

#include "base/cryptoki.h"
#include "client/api/token.h"
#include "tests/lib/stopwatch.h"
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

#define LIFETIME_MS 86400000u
#define SHORT_TIMEOUT_MS 1000u

static const uint8_t partition[QUADHSM_PARTITION_ID_SIZE] = "one partition..";
static struct quadhsm_token *token;

/* ---- answers of nodes ---- */

static uint32_t log_in(Quadhsm__Response *response)
{
    Quadhsm__LoginDone *done = wire_zalloc(sizeof *done);
    uint8_t ticket[32] = {1};

    quadhsm__login_done__init(done);
    done->ticket = wire_bytes((struct bytes){.base = ticket, .size = sizeof ticket});
    done->lifetime_ms = LIFETIME_MS;
    response->result_case = QUADHSM__RESPONSE__RESULT_LOGIN;
    response->login = done;
    return QH_OK;
}

/* The client says how long the ticket is good. */
static uint32_t accepts(unsigned asked, const Quadhsm__Request *request,
                        Quadhsm__Response *response)
{
    Quadhsm__Output *output;

    (void)asked;
    if (request->op_case == QUADHSM__REQUEST__OP_LOGIN) {
        return log_in(response);
    }
    if (request->ticket_left_ms == 0 || request->ticket_left_ms > LIFETIME_MS) {
        return QH_EINVAL;
    }
    output = wire_zalloc(sizeof *output);
    quadhsm__output__init(output);
    output->data = wire_bytes((struct bytes){.base = (const uint8_t *)"signature", .size = 9});
    response->result_case = QUADHSM__RESPONSE__RESULT_OUTPUT;
    response->output = output;
    return QH_OK;
}

static uint32_t refuses(unsigned asked, const Quadhsm__Request *request,
                        Quadhsm__Response *response)
{
    (void)asked;
    (void)request;
    (void)response;
    return QH_ETICKET;
}

static uint32_t has_another_clock(unsigned asked, const Quadhsm__Request *request,
                                  Quadhsm__Response *response)
{
    (void)asked;
    (void)request;
    response->detail = wire_string("the clocks differ");
    return QH_ECLOCK;
}

/* ---- a client that is logged in ---- */

/* Logs in at alpha, which is asked first from then on. */
static void log_in_at(unsigned count)
{
    open_ready(count);
    ck_assert_int_eq(quadhsm_token_open(handle, partition, &token), QUADHSM_OK);
    for (unsigned i = 0; i < count; i++) {
        peer_set_answer(peers[i], accepts);
    }
    ck_assert_int_eq(quadhsm_login(token, QUADHSM_CO, "1234", 4), QUADHSM_OK);
}

static void tear_down_token(void)
{
    quadhsm_token_close(token);
    tear_down();
}

static int sign_once(void)
{
    static const struct quadhsm_object key = {.id = "an object's id."};
    static const struct quadhsm_mechanism ecdsa = {.type = CKM_ECDSA};
    char signature[16];
    size_t size;

    return quadhsm_sign(token, &key, &ecdsa, "hash", 4, signature, sizeof signature, &size);
}

START_TEST(a_login_that_one_node_refuses_goes_on_at_another)
{
    static const peer_answer answers[] = {refuses, has_another_clock};

    log_in_at(PEERS);
    for (unsigned i = 0; i < 2; i++) {
        peer_set_answer(peers[0], answers[i]);
        WAIT_UNTIL(sign_once() == QUADHSM_OK && peer_asked(peers[0]) > 0);
        ck_assert_int_eq(sign_once(), QUADHSM_OK);
        ck_assert_str_ne(quadhsm_last_node(), "alpha");
        ck_assert_int_eq(quadhsm_token_role(token), QUADHSM_CO);
    }
}
END_TEST

/* A node that follows the leader is often a little behind, and alpha's clock may be wrong. */
START_TEST(a_node_that_is_behind_keeps_a_login_only_if_it_has_a_leader)
{
    bool cut_off = _i == 1;

    peer_set_revision(peers[0], 20);
    peer_set_revision(peers[1], 20);
    if (cut_off) {
        peer_set_leaderless(peers[1], 60000);
    }
    log_in_at(2);
    peer_set_revision(peers[0], 21);
    peer_set_answer(peers[0], refuses);
    ck_assert_int_eq(sign_once(), cut_off ? QUADHSM_ETICKET : QUADHSM_OK);
    ck_assert_int_eq(quadhsm_token_role(token), cut_off ? QUADHSM_ROLE_NONE : QUADHSM_CO);
}
END_TEST

START_TEST(two_nodes_end_a_login_and_no_third_one_is_asked)
{
    unsigned asked = 0;

    log_in_at(PEERS);
    for (unsigned i = 0; i < PEERS; i++) {
        peer_set_answer(peers[i], refuses);
    }
    ck_assert_int_eq(sign_once(), QUADHSM_ETICKET);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "alpha: "));
    ck_assert_int_eq(quadhsm_token_role(token), QUADHSM_ROLE_NONE);
    for (unsigned i = 0; i < PEERS; i++) {
        asked += peer_asked(peers[i]);
    }
    ck_assert_uint_eq(asked, 2);
}
END_TEST

START_TEST(one_node_ends_a_login_at_once_if_the_others_are_dead)
{
    struct stopwatch watch;

    log_in_at(PEERS);
    peer_set_answer(peers[0], refuses);
    peer_kill(peers[1]);
    peer_kill(peers[2]);
    stopwatch_start(&watch);
    ck_assert_int_eq(sign_once(), QUADHSM_ETICKET);
    ck_assert_uint_lt(stopwatch_ms(&watch), 1000);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
    ck_assert_int_eq(quadhsm_token_role(token), QUADHSM_ROLE_NONE);
}
END_TEST

START_TEST(a_node_that_gives_no_answer_does_not_keep_an_ended_login)
{
    log_in_at(2);
    peer_set_answer(peers[0], refuses);
    peer_set_mode(peers[1], PEER_SLOW);
    ck_assert_int_eq(sign_once(), QUADHSM_ETICKET);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
    ck_assert_int_eq(quadhsm_token_role(token), QUADHSM_ROLE_NONE);
}
END_TEST

static uint32_t is_behind(const Quadhsm__Request *request)
{
    return request->level == QUADHSM__LEVEL__LEVEL_SESSION && request->min_revision > 10
               ? QH_ESTALE
               : QH_ETICKET;
}

static uint32_t is_behind_and_of_the_first_release(unsigned asked, const Quadhsm__Request *request,
                                                   Quadhsm__Response *response)
{
    (void)asked;
    (void)response;
    return is_behind(request);
}

static uint32_t is_behind_and_certain(unsigned asked, const Quadhsm__Request *request,
                                      Quadhsm__Response *response)
{
    (void)asked;
    response->detail = wire_string("the PIN was changed");
    return is_behind(request);
}

START_TEST(a_node_that_is_behind_ends_a_login_only_if_it_says_why)
{
    peer_set_revision(peers[0], 20);
    log_in_at(1);
    peer_kill(peers[0]);
    peer_set_revision(peers[0], 10);
    peer_set_answer(peers[0], is_behind_and_of_the_first_release);
    peer_restart(peers[0]);
    ck_assert_int_eq(quadhsm_set_timeout(handle, SHORT_TIMEOUT_MS), QUADHSM_OK);
    ck_assert_int_eq(sign_once(), QUADHSM_ESTALE);
    ck_assert_int_eq(peer_last(peers[0]).level, QUADHSM__LEVEL__LEVEL_LOCAL);
    ck_assert_int_eq(quadhsm_token_role(token), QUADHSM_CO);
    peer_set_answer(peers[0], is_behind_and_certain);
    ck_assert_int_eq(sign_once(), QUADHSM_ETICKET);
    ck_assert_int_eq(quadhsm_token_role(token), QUADHSM_ROLE_NONE);
}
END_TEST

START_TEST(a_wrong_clock_alone_does_not_end_a_login)
{
    log_in_at(2);
    peer_set_answer(peers[0], has_another_clock);
    peer_kill(peers[1]);
    ck_assert_int_eq(quadhsm_set_timeout(handle, SHORT_TIMEOUT_MS), QUADHSM_OK);
    ck_assert_int_eq(sign_once(), QUADHSM_ESTALE);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "alpha: the clocks differ"));
    ck_assert_int_eq(quadhsm_token_role(token), QUADHSM_CO);
    ck_assert_int_eq(quadhsm_set_timeout(handle, PATIENCE_MS), QUADHSM_OK);
    peer_restart(peers[1]);
    ck_assert_int_eq(sign_once(), QUADHSM_OK);
}
END_TEST

START_TEST(the_error_names_the_clocks_if_no_node_accepts_the_login)
{
    static const unsigned counts[] = {PEERS, 1};

    for (unsigned turn = 0; turn < 2; turn++) {
        unsigned count = counts[turn];

        log_in_at(count);
        for (unsigned i = 0; i < count; i++) {
            peer_set_answer(peers[i], has_another_clock);
        }
        ck_assert_int_eq(sign_once(), QUADHSM_ETICKET);
        ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "alpha: the clocks differ"));
        ck_assert_int_eq(quadhsm_token_role(token), QUADHSM_ROLE_NONE);
        quadhsm_token_close(token);
        token = NULL;
        quadhsm_close(handle);
        handle = NULL;
        for (unsigned i = 0; i < count; i++) {
            peer_set_answer(peers[i], NULL);
        }
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("client_refused");
    TCase *tcase = tcase_create("client_refused");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, tear_down_token);
    tcase_add_test(tcase, a_login_that_one_node_refuses_goes_on_at_another);
    tcase_add_loop_test(tcase, a_node_that_is_behind_keeps_a_login_only_if_it_has_a_leader, 0, 2);
    tcase_add_test(tcase, two_nodes_end_a_login_and_no_third_one_is_asked);
    tcase_add_test(tcase, one_node_ends_a_login_at_once_if_the_others_are_dead);
    tcase_add_test(tcase, a_node_that_gives_no_answer_does_not_keep_an_ended_login);
    tcase_add_test(tcase, a_node_that_is_behind_ends_a_login_only_if_it_says_why);
    tcase_add_test(tcase, a_wrong_clock_alone_does_not_end_a_login);
    tcase_add_test(tcase, the_error_names_the_clocks_if_no_node_accepts_the_login);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
