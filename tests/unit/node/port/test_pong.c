/* Tests the partitions and the load in the answer to a ping. */
#include "tests/unit/fixture/node_fixture.h"

static void begin(void)
{
    fixture_begin();
    fixture_start_workers(1);
    fixture_start_services();
}

/* Returns the number of partitions in the Pong, or -1 if it has no list. */
static int slots_in_pong(struct fixture_client *client, bool with_slots)
{
    Quadhsm__Response *response;
    Quadhsm__Ping ping;
    int count = -1;
    FIXTURE_REQUEST(request);

    quadhsm__ping__init(&ping);
    ping.with_slots = with_slots;
    request.op_case = QUADHSM__REQUEST__OP_PING;
    request.ping = &ping;
    ck_assert(fixture_send(client, &request));
    response = fixture_receive(client);
    ck_assert_ptr_nonnull(response);
    if (response->error == QH_OK && response->pong->slots != NULL) {
        count = (int)response->pong->slots->n_slots;
    }
    quadhsm__response__free_unpacked(response, NULL);
    return count;
}

START_TEST(a_pong_has_the_partitions_only_for_a_client_that_is_served_and_asks)
{
    struct fixture_client client, stranger;

    fixture_make_client("stranger", "client:stranger");
    fixture_connect(&stranger, "stranger");
    fixture_connect(&client, "app");
    ck_assert_int_eq(slots_in_pong(&client, true), 1);
    ck_assert_int_eq(slots_in_pong(&client, false), -1);
    ck_assert_int_eq(slots_in_pong(&stranger, true), -1);
    fixture_enroll("stranger", 9, false, 8); /* for another partition */
    ck_assert_int_eq(slots_in_pong(&stranger, true), 0);
    atomic_store(&fixture.node.readiness, QUADHSM__READINESS__READINESS_DRAINING);
    ck_assert_int_eq(slots_in_pong(&client, true), -1);
    atomic_store(&fixture.node.readiness, QUADHSM__READINESS__READINESS_READY);
    fixture_lock();
    ck_assert_int_eq(slots_in_pong(&client, true), -1);
    fixture_hang_up(&client);
    fixture_hang_up(&stranger);
}
END_TEST

START_TEST(a_pong_passes_a_busy_worker_and_reports_it)
{
    Quadhsm__Ping ping;
    struct fixture_client client;
    Quadhsm__Response *response;
    FIXTURE_REQUEST(request);

    quadhsm__ping__init(&ping);
    request.op_case = QUADHSM__REQUEST__OP_PING;
    request.ping = &ping;
    fixture_connect(&client, "app");
    fixture_block_worker();
    ck_assert(fixture_send(&client, &request));
    response = fixture_receive(&client);
    ck_assert_ptr_nonnull(response);
    ck_assert_uint_eq(response->pong->load->pending, 1);
    quadhsm__response__free_unpacked(response, NULL);
    fixture_release_worker();
    fixture_hang_up(&client);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("pong");
    TCase *tcase = tcase_create("pong");

    tcase_add_checked_fixture(tcase, begin, fixture_end);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_pong_has_the_partitions_only_for_a_client_that_is_served_and_asks);
    tcase_add_test(tcase, a_pong_passes_a_busy_worker_and_reports_it);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
