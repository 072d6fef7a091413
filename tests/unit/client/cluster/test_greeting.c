/* Tests that the first calls of a handle use the answers and connections of its first probes. */
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

#define STARTS_MAX 5u

static uint32_t no_slots(unsigned asked, const Quadhsm__Request *request,
                         Quadhsm__Response *response)
{
    (void)asked;
    (void)request;
    response->result_case = QUADHSM__RESPONSE__RESULT_SLOTS;
    response->slots = wire_message_new(&quadhsm__slot_list__descriptor);
    return QH_OK;
}

/* Returns the number of requests that the node got for the list. */
static unsigned list_partitions(void)
{
    unsigned before = peer_requests(peers[0]);
    struct quadhsm_partition *list;
    size_t count;

    peer_set_answer(peers[0], no_slots);
    ck_assert_int_eq(quadhsm_partitions(handle, &list, &count), QUADHSM_OK);
    ck_assert_uint_eq(count, 0);
    ck_assert_str_eq(quadhsm_last_node(), "alpha");
    free(list);
    return peer_requests(peers[0]) - before;
}

/* On a busy machine a call can stop waiting for the first ping, so there are several starts. */
static bool starts_on_one_connection(bool threads)
{
    for (unsigned i = 0; i < STARTS_MAX; i++) {
        unsigned accepted = peer_accepted(peers[0]);

        quadhsm_close(handle);
        open_handle(1);
        if (!threads) {
            quadhsm_forbid_threads(handle);
        }
        if (list_partitions() == 0 && list_partitions() == 1 &&
            peer_accepted(peers[0]) == accepted + 1) {
            return true;
        }
    }
    return false;
}

START_TEST(the_first_ping_brings_the_partitions_and_its_connection_serves_calls)
{
    peer_give_slots(peers[0]);
    peer_set_revision(peers[0], 7);
    ck_assert(starts_on_one_connection(true));
    ck_assert(starts_on_one_connection(false));
    ck_assert_uint_eq(quadhsm_revision(handle), 7);
}
END_TEST

START_TEST(an_older_node_is_asked_for_the_partitions)
{
    open_handle(1);
    ck_assert_uint_eq(list_partitions(), 1);
}
END_TEST

START_TEST(a_linearizable_list_does_not_come_from_a_ping)
{
    peer_give_slots(peers[0]);
    open_handle(1);
    quadhsm_set_level(handle, QUADHSM_LINEARIZABLE);
    ck_assert_uint_eq(list_partitions(), 1);
}
END_TEST

START_TEST(a_list_after_another_call_does_not_come_from_a_ping)
{
    peer_give_slots(peers[0]);
    open_ready(1);
    ck_assert_uint_eq(list_partitions(), 1);
}
END_TEST

START_TEST(the_list_of_a_node_that_is_not_ready_is_not_taken)
{
    peer_give_slots(peers[0]);
    peer_set_readiness(peers[0], QUADHSM__READINESS__READINESS_DRAINING);
    open_handle(1);
    ck_assert_uint_eq(list_partitions(), 1);
}
END_TEST

START_TEST(a_node_is_still_probed_after_its_connection_has_passed_to_the_calls)
{
    open_ready(1);
    WAIT_UNTIL(peer_pings(peers[0]) >= 2);
}
END_TEST

static bool is_in_line(void)
{
    bool is;

    handle_lock(handle);
    is = handle->prober.crowd.in_line;
    handle_unlock(handle);
    return is;
}

/* A frozen node accepts connections, like one that is busy with the handshakes of other clients. */
static void *thaw_late(void *data)
{
    (void)data;
    WAIT_UNTIL(is_in_line());
    nap(CROWD_SLOW_MS + 300u);
    peer_set_mode(peers[0], PEER_ANSWERS);
    return NULL;
}

START_TEST(in_a_crowd_the_first_connection_is_the_only_one)
{
    struct thread thread;

    open_handle(1);
    quadhsm_set_timeout(handle, 4u * PATIENCE_MS);
    be_patient();
    peer_set_mode(peers[0], PEER_FROZEN);
    ck_assert_int_eq(thread_start(thaw_late, NULL, 512u * 1024u, &thread), QH_OK);
    ck_assert_int_eq(call_random(), QH_OK);
    thread_join(&thread);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_uint_eq(peer_accepted(peers[0]), 1);
    handle_lock(handle);
    ck_assert_uint_gt(handle->endpoints.list[0]->health.next_probe_ms,
                      handle->endpoints.list[0]->health.pong_ms + HEALTH_PROBE_IDLE_MS);
    handle_unlock(handle);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("greeting");
    TCase *tcase = tcase_create("greeting");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, the_first_ping_brings_the_partitions_and_its_connection_serves_calls);
    tcase_add_test(tcase, an_older_node_is_asked_for_the_partitions);
    tcase_add_test(tcase, a_linearizable_list_does_not_come_from_a_ping);
    tcase_add_test(tcase, a_list_after_another_call_does_not_come_from_a_ping);
    tcase_add_test(tcase, the_list_of_a_node_that_is_not_ready_is_not_taken);
    tcase_add_test(tcase, a_node_is_still_probed_after_its_connection_has_passed_to_the_calls);
    tcase_add_test(tcase, in_a_crowd_the_first_connection_is_the_only_one);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
