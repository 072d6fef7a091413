/* Tests when requests wait at a service thread, through the real dispatcher. The test is that
 * thread, and makes a round long by the time stamps of its requests. */
#include "node/request/service_queue.h"

#include "base/clock.h"
#include "tests/unit/fixture/node_fixture.h"

#define ANSWERS_MAX 128u

static struct backlog *backlog;
static struct caller busy, quiet;
static uint64_t round_ns;
static unsigned answer_count;
static struct answer {
    const struct caller *caller;
    uint32_t error, retry_after_ms, pending;
} answers[ANSWERS_MAX];

static void deliver(struct request *request)
{
    const Quadhsm__Response *response = request->response;
    bool is_pong = response->result_case == QUADHSM__RESPONSE__RESULT_PONG;

    ck_assert_uint_lt(answer_count, ANSWERS_MAX);
    answers[answer_count++] =
        (struct answer){request->caller, response->error, response->retry_after_ms,
                        is_pong ? response->pong->load->pending : 0};
    request_free(request);
}

static void begin(void)
{
    fixture_begin();
    fixture_start_workers(1);
    fixture_make_client("quiet", "client:quiet");
    fixture_enroll("quiet", 2, false, 0);
    busy = quiet = (struct caller){.node = &fixture.node, .deliver = deliver};
    fixture_fingerprint("app", busy.principal.fingerprint);
    fixture_fingerprint("quiet", quiet.principal.fingerprint);
    backlog = backlog_new_for_service(1);
    ck_assert_ptr_nonnull(backlog);
    service_queue_begin(backlog);
    round_ns = clock_monotonic_ns();
    answer_count = 0;
}

static void end(void)
{
    service_queue_end(&fixture.node);
    backlog_free(backlog);
    fixture_end();
}

/* A request that is read @after_ns after the beginning of the round. */
static struct request *request_at(struct caller *caller, uint64_t after_ns)
{
    struct request *request = fixture_request(caller);

    request->message->id = 1;
    request->began_ns = round_ns + after_ns;
    request->deadline_ms += FIXTURE_PATIENCE_MS;
    return request;
}

static struct request *random_at(struct caller *caller, uint64_t after_ns)
{
    struct request *request = request_at(caller, after_ns);

    request->message->op_case = QUADHSM__REQUEST__OP_RANDOM;
    request->message->random = wire_message_new(&quadhsm__random__descriptor);
    request->message->random->size = RANDOM_SIZE_MAX;
    return request;
}

/* The first request is answered, and @count wait. */
static void flood(unsigned count)
{
    request_submit(random_at(&busy, 0));
    for (unsigned i = 0; i < count; i++) {
        request_submit(random_at(&busy, SERVICE_QUEUE_SLICE_NS));
    }
    ck_assert_uint_eq(answer_count, 1);
}

static void run_all(void)
{
    while (!service_queue_is_empty()) {
        ck_assert(service_queue_run(&fixture.node));
    }
}

START_TEST(requests_run_at_once_until_the_round_has_taken_a_slice)
{
    request_submit(random_at(&busy, 0));
    request_submit(random_at(&busy, SERVICE_QUEUE_SLICE_NS - 1));
    ck_assert_uint_eq(answer_count, 2);
    request_submit(random_at(&busy, SERVICE_QUEUE_SLICE_NS));
    ck_assert_uint_eq(answer_count, 2);
    run_all();
    ck_assert_uint_eq(answer_count, 3);
    ck_assert_uint_eq(answers[2].error, QH_OK);
    request_submit(random_at(&busy, 2ull * SERVICE_QUEUE_SLICE_NS));
    ck_assert_uint_eq(answer_count, 4);
    ck_assert(!service_queue_run(&fixture.node));
}
END_TEST

START_TEST(a_quiet_client_overtakes_a_flood)
{
    flood(ANSWERS_MAX - 2);
    request_submit(random_at(&quiet, SERVICE_QUEUE_SLICE_NS));
    run_all();
    ck_assert_uint_eq(answer_count, ANSWERS_MAX);
    ck_assert_ptr_eq(answers[ANSWERS_MAX - 1].caller, &busy);
    for (unsigned i = 0; i < answer_count; i++) {
        ck_assert_uint_eq(answers[i].error, QH_OK);
    }
}
END_TEST

START_TEST(a_ping_does_not_wait_and_reports_the_queue)
{
    struct request *ping = request_at(&busy, SERVICE_QUEUE_SLICE_NS);

    ping->message->op_case = QUADHSM__REQUEST__OP_PING;
    ping->message->ping = wire_message_new(&quadhsm__ping__descriptor);
    flood(3);
    request_submit(ping);
    ck_assert_uint_eq(answer_count, 2);
    ck_assert_uint_eq(answers[1].pending, 3);
}
END_TEST

START_TEST(a_waiting_request_does_not_run_after_a_revocation_a_lock_or_a_hang_up)
{
    static const enum qh_err errors[] = {QH_ENOTENROLLED, QH_ELOCKED, QH_ECANCELED};

    flood(1);
    if (_i == 0) {
        fixture_revoke(1);
    } else if (_i == 1) {
        fixture_lock();
    } else {
        atomic_store(&busy.gone, true);
    }
    run_all();
    ck_assert_uint_eq(answer_count, 2);
    ck_assert_uint_eq(answers[1].error, errors[_i]);
}
END_TEST

START_TEST(a_late_or_excess_request_is_refused_as_busy_and_counted)
{
    struct request *first = random_at(&busy, SERVICE_QUEUE_SLICE_NS);

    flood(0);
    if (_i == 0) {
        first->deadline_ms = 0;
    } else {
        first->size = BACKLOG_SIZE_MAX / 2u;
    }
    request_submit(first);
    request_submit(random_at(&busy, SERVICE_QUEUE_SLICE_NS));
    run_all();
    ck_assert_uint_eq(answers[1].error, QH_EBUSY);
    ck_assert_uint_gt(answers[1].retry_after_ms, 0);
    ck_assert_uint_eq(answers[2].error, QH_OK);
    ck_assert_uint_eq(workers_load(fixture.node.workers).refusals, 1);
}
END_TEST

START_TEST(the_node_is_overloaded_while_any_service_thread_is)
{
    const struct backlog_load calm = {0}, overloaded = {.overloaded = true};

    workers_note_service(fixture.node.workers, &calm, &overloaded);
    workers_note_service(fixture.node.workers, &calm, &overloaded);
    workers_note_service(fixture.node.workers, &overloaded, &calm);
    ck_assert(workers_load(fixture.node.workers).overloaded);
    workers_note_service(fixture.node.workers, &overloaded, &calm);
    ck_assert(!workers_load(fixture.node.workers).overloaded);
}
END_TEST

START_TEST(the_end_of_the_thread_cancels_waiting_requests)
{
    flood(1);
    service_queue_end(&fixture.node);
    ck_assert_uint_eq(answers[1].error, QH_ECANCELED);
    service_queue_begin(backlog);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("service_queue");
    TCase *group = tcase_create("service_queue");

    tcase_add_checked_fixture(group, begin, end);
    tcase_add_test(group, requests_run_at_once_until_the_round_has_taken_a_slice);
    tcase_add_test(group, a_quiet_client_overtakes_a_flood);
    tcase_add_test(group, a_ping_does_not_wait_and_reports_the_queue);
    tcase_add_loop_test(
        group, a_waiting_request_does_not_run_after_a_revocation_a_lock_or_a_hang_up, 0, 3);
    tcase_add_loop_test(group, a_late_or_excess_request_is_refused_as_busy_and_counted, 0, 2);
    tcase_add_test(group, the_node_is_overloaded_while_any_service_thread_is);
    tcase_add_test(group, the_end_of_the_thread_cancels_waiting_requests);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
