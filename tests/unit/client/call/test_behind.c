/* Tests calls while the nodes have older data than the handle has seen. */
#include "client/policy/failover.h"
#include "client/cluster/handle.h"
#include "client/core/call_options.h"
#include "tests/unit/fixture/client_fixture.h"
#include "tests/unit/fixture/syslog_fixture.h"

#define SEEN 20u
#define OLD 10u

static uint32_t refuses_newer(unsigned asked, const Quadhsm__Request *request,
                              Quadhsm__Response *response)
{
    (void)asked;
    (void)response;
    return request->min_revision > OLD ? QH_ESTALE : QH_OK;
}

/* The handle has seen a revision that only alpha has. */
static void see_alpha_ahead(void)
{
    peer_set_revision(peers[0], SEEN);
    peer_set_revision(peers[1], OLD);
    peer_set_answer(peers[1], refuses_newer);
    open_ready(2);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_uint_eq(quadhsm_revision(handle), SEEN);
}

START_TEST(the_handle_goes_back_only_while_no_node_offers_its_revision)
{
    uint64_t since_ms = clock_monotonic_ms();
    unsigned asked;

    see_alpha_ahead();
    peer_kill(peers[0]);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_uint_ge(clock_monotonic_ms() - since_ms, FAILOVER_REVISION_MS);
    SYSLOG_HAS("revision 20", "went back to revision 10 of node beta");
    SYSLOG_HAS("have left region east");
    asked = peer_asked(peers[1]);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_uint_eq(peer_asked(peers[1]), asked + 1); /* only the first call waits */
    ck_assert_uint_eq(peer_last(peers[1]).min_revision, OLD);
    SYSLOG_IS_EMPTY();
    peer_restart(peers[0]);
    WAIT_UNTIL(probed("alpha", QUADHSM_READY));
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "alpha");
}
END_TEST

START_TEST(a_read_waits_although_a_use_has_gone_back)
{
    uint64_t since_ms = clock_monotonic_ms();

    see_alpha_ahead();
    peer_kill(peers[0]);
    ck_assert_int_eq(call_use(SEEN), QH_OK);
    SYSLOG_HAS("went back to revision 10");
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_uint_ge(clock_monotonic_ms() - since_ms, FAILOVER_REVISION_MS);
}
END_TEST

/* Such a line has so much jitter that neither the call nor a probe finds the node late in time. */
START_TEST(a_node_behind_a_lossy_line_that_has_failed_does_not_offer_its_revision)
{
    see_alpha_ahead();
    peer_set_mode(peers[0], PEER_FROZEN);
    handle_lock(handle);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        struct health *health = &handle->endpoints.list[i]->health;

        if (health->revision == SEEN) {
            health->round_trip_ms = 700;
            health->jitter_ms = 1000;
        }
    }
    handle_unlock(handle);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 4000), QUADHSM_OK);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "beta");
}
END_TEST

/* A real node does not refuse at once, but waits for the revision until the time is over. */
START_TEST(a_request_that_waits_for_the_revision_is_repeated)
{
    unsigned before;

    see_alpha_ahead();
    peer_kill(peers[0]);
    peer_set_mode(peers[1], PEER_SLOW);
    before = peer_requests(peers[1]);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 1000), QUADHSM_OK);
    ck_assert_int_ne(call_destroy(), QH_OK);
    WAIT_UNTIL(peer_requests(peers[1]) > before && peer_last(peers[1]).min_revision == OLD);
}
END_TEST

START_TEST(a_node_that_refuses_the_call_does_not_offer_its_revision)
{
    see_alpha_ahead();
    ck_assert_int_eq(quadhsm_set_timeout(handle, 1000), QUADHSM_OK);
    peer_set_error(peers[0], QH_ENOQUORUM, NULL);
    ck_assert_int_eq(call_random(), QH_ENOQUORUM);
    ck_assert_uint_eq(peer_last(peers[1]).min_revision, SEEN);
    peer_set_error(peers[0], QH_EBUSY, NULL);
    WAIT_UNTIL(call_random() == QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "beta");
}
END_TEST

static void lose_history_of_alpha(void)
{
    peer_set_leaderless(peers[0], HEALTH_OUTAGE_MS);
    peer_set_revision(peers[0], SEEN);
    peer_set_revision(peers[1], OLD);
    open_ready(2);
    see_revision(SEEN);
    peer_set_answer(peers[1], refuses_newer);
    peer_set_error(peers[0], QH_ENOQUORUM, NULL);
    ck_assert_int_eq(call_destroy(), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "beta");
    ck_assert_uint_eq(quadhsm_revision(handle), OLD);
}

START_TEST(a_node_that_is_cut_off_does_not_offer_its_revision_for_a_change)
{
    uint64_t since_ms;

    lose_history_of_alpha();

    /* Alpha is nearer, but serves only while beta is away, because its history is lost. */
    peer_set_error(peers[0], 0, NULL);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "beta");
    peer_kill(peers[1]);
    since_ms = clock_monotonic_ms();
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_uint_ge(clock_monotonic_ms() - since_ms, FAILOVER_REVISION_MS);
    ck_assert_uint_eq(quadhsm_revision(handle), OLD);
    peer_set_leaderless(peers[0], 0);
    WAIT_UNTIL(call_random() == QH_OK && quadhsm_revision(handle) == SEEN);
}
END_TEST

START_TEST(a_thread_can_do_without_what_the_handle_has_seen)
{
    peer_set_revision(peers[0], OLD);
    open_ready(1);
    see_revision(SEEN);
    call_options_set((struct call_options){.any_revision = true});
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_uint_eq(peer_last(peers[0]).min_revision, 0);
    call_options_set((struct call_options){0});
}
END_TEST

START_TEST(an_impatient_call_ends_when_the_only_node_has_refused)
{
    unsigned before;

    open_ready(1);
    peer_set_error(peers[0], QH_EBUSY, NULL);
    before = peer_requests(peers[0]);
    call_options_set((struct call_options){.fail_fast = true});
    ck_assert_int_eq(call_random(), QH_EBUSY);
    ck_assert_uint_eq(peer_requests(peers[0]), before + 1);
}
END_TEST

static uint32_t lacks_the_key(unsigned asked, const Quadhsm__Request *request,
                              Quadhsm__Response *response)
{
    return refuses_newer(asked, request, response) == QH_OK ? QH_ENOTFOUND : QH_ESTALE;
}

START_TEST(a_call_waits_for_a_key_while_the_node_that_has_it_restarts)
{
    unsigned before;

    peer_set_revision(peers[0], OLD);
    peer_set_leaderless(peers[0], HEALTH_OUTAGE_MS);
    open_ready(2);
    peer_set_answer(peers[0], lacks_the_key);
    peer_kill(peers[1]);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 1000), QUADHSM_OK);
    (void)call_use(SEEN); /* finds beta down */
    before = peer_requests(peers[0]);
    ck_assert_int_ne(call_use(SEEN), QH_OK);
    ck_assert_uint_gt(peer_requests(peers[0]), before + 2);
}
END_TEST

/* The first turn is at the limit, and the second is below it. */
START_TEST(a_call_does_not_wait_for_a_key_at_a_node_that_is_long_cut_off)
{
    peer_set_revision(peers[0], OLD);
    peer_set_leaderless(peers[0], HEALTH_OUTAGE_MS - (unsigned)_i);
    peer_set_answer(peers[0], lacks_the_key);
    open_handle(1);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 1000), QUADHSM_OK);
    ck_assert_int_eq(call_use(SEEN), QH_ESTALE);
    ck_assert_int_eq(peer_asked(peers[0]) > 2, _i);
}
END_TEST

START_TEST(a_use_does_not_ask_a_node_that_is_cut_off_to_catch_up)
{
    peer_set_revision(peers[0], OLD);
    peer_set_leaderless(peers[0], HEALTH_ELECTION_MS);
    open_ready(1);
    peer_set_answer(peers[0], refuses_newer);
    ck_assert_int_eq(call_use(SEEN), QH_OK);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
}
END_TEST

START_TEST(in_a_gateway_a_refusal_for_staleness_is_final_if_no_other_node_is_left)
{
    unsigned before;

    call_options_share_threads();
    peer_set_leaderless(peers[0], HEALTH_OUTAGE_MS);
    open_ready(1);
    peer_set_error(peers[0], QH_ESTALE, NULL);
    before = peer_requests(peers[0]);
    ck_assert_int_eq(call_random(), QH_ESTALE);
    ck_assert_uint_eq(peer_requests(peers[0]), before + 1);
}
END_TEST

static uint32_t is_stale_at_first(unsigned asked, const Quadhsm__Request *request,
                                  Quadhsm__Response *response)
{
    (void)request;
    (void)response;
    return asked == 0 ? QH_ESTALE : QH_EPERM;
}

/* In the first turn an application has no other node. In the second, a gateway has just lost it. */
START_TEST(otherwise_a_call_outlasts_a_refusal_for_staleness)
{
    peer_set_leaderless(peers[0], HEALTH_OUTAGE_MS);
    if (_i == 1) {
        call_options_share_threads();
    }
    open_ready(1 + (unsigned)_i);
    peer_kill(peers[1]);
    peer_set_answer(peers[0], is_stale_at_first);
    ck_assert_int_eq(call_random(), QH_EPERM);
}
END_TEST

START_TEST(the_handle_follows_a_recovery_although_the_old_node_still_answers)
{
    see_alpha_ahead();
    peer_recover(peers[1], OLD);
    WAIT_UNTIL(quadhsm_revision(handle) == OLD);
    ck_assert_int_eq(call_use(SEEN), QH_OK); /* of a key that was read before */
    SYSLOG_HAS("has lost changes", "from revision 20 to 10");
    ck_assert_str_eq(quadhsm_last_node(), "beta");
    ck_assert_int_eq(peer_last(peers[1]).level, QUADHSM__LEVEL__LEVEL_SESSION);
    ck_assert_uint_eq(peer_last(peers[1]).min_revision, OLD);
}
END_TEST

START_TEST(a_change_shows_that_the_cluster_was_rolled_back)
{
    see_alpha_ahead();
    peer_kill(peers[0]);
    ck_assert_int_eq(call_destroy(), QH_OK);
    ck_assert_uint_eq(quadhsm_revision(handle), OLD);
    SYSLOG_HAS("has lost changes");
}
END_TEST

START_TEST(a_node_with_a_lost_history_gets_no_use_while_another_one_answers)
{
    unsigned before;

    lose_history_of_alpha();
    peer_set_error(peers[0], 0, NULL);
    before = peer_requests(peers[0]);
    peer_set_answer(peers[1], NULL);
    peer_set_error(peers[1], QH_EBUSY, NULL);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 500), QUADHSM_OK);
    ck_assert_int_ne(call_use(0), QH_OK);
    ck_assert_uint_eq(peer_requests(peers[0]), before);
    peer_set_readiness(peers[1], QUADHSM__READINESS__READINESS_DRAINING);
    WAIT_UNTIL(probed("beta", QUADHSM_DRAINING));
    ck_assert_int_ne(call_use(0), QH_OK);
    ck_assert_uint_eq(peer_requests(peers[0]), before);
    WAIT_UNTIL(call_use(0) == QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("client_behind");
    TCase *tcase = tcase_create("client_behind");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, syslog_set_up, syslog_tear_down);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, the_handle_goes_back_only_while_no_node_offers_its_revision);
    tcase_add_test(tcase, a_read_waits_although_a_use_has_gone_back);
    tcase_add_test(tcase, a_node_behind_a_lossy_line_that_has_failed_does_not_offer_its_revision);
    tcase_add_test(tcase, a_use_does_not_ask_a_node_that_is_cut_off_to_catch_up);
    tcase_add_test(tcase, in_a_gateway_a_refusal_for_staleness_is_final_if_no_other_node_is_left);
    tcase_add_test(tcase, a_node_that_is_cut_off_does_not_offer_its_revision_for_a_change);
    tcase_add_test(tcase, a_thread_can_do_without_what_the_handle_has_seen);
    tcase_add_test(tcase, an_impatient_call_ends_when_the_only_node_has_refused);
    tcase_add_test(tcase, a_call_waits_for_a_key_while_the_node_that_has_it_restarts);
    tcase_add_loop_test(tcase, otherwise_a_call_outlasts_a_refusal_for_staleness, 0, 2);
    tcase_add_test(tcase, a_request_that_waits_for_the_revision_is_repeated);
    tcase_add_test(tcase, a_node_that_refuses_the_call_does_not_offer_its_revision);
    tcase_add_test(tcase, the_handle_follows_a_recovery_although_the_old_node_still_answers);
    tcase_add_test(tcase, a_change_shows_that_the_cluster_was_rolled_back);
    tcase_add_loop_test(tcase, a_call_does_not_wait_for_a_key_at_a_node_that_is_long_cut_off, 0, 2);
    tcase_add_test(tcase, a_node_with_a_lost_history_gets_no_use_while_another_one_answers);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
