/* Tests the queue of the fast workers in virtual time. The test is the only worker, and the cost
 * class of a request is the number of milliseconds that it takes. */
#include "node/request/backlog.h"

#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "tests/lib/test.h"

#define TIMEOUT_MS 4000u
#define CALLERS 64u

struct job {
    struct request request; /* first */
    Quadhsm__Request message;
    uint8_t partition[PARTITION_ID_SIZE], id[16];
};

static struct backlog *backlog;
static struct caller callers[CALLERS];
static uint64_t now_ms;
static struct tally {
    unsigned done, dropped;
    uint64_t work_ms, longest_ms;
} tallies[3];                    /* by partition */
static uint64_t user_work_ms[3]; /* of the first users */

static struct job *job_new(uint8_t partition, uint32_t cost_ms)
{
    struct job *job = calloc(1, sizeof *job);

    if (job == NULL) {
        abort();
    }
    job->partition[0] = partition;
    job->message = (Quadhsm__Request){.op_case = QUADHSM__REQUEST__OP_USE,
                                      .waits_in_queue = true,
                                      .partition = {sizeof job->partition, job->partition},
                                      .request_id = {sizeof job->id, job->id}};
    job->request = (struct request){.caller = callers,
                                    .message = &job->message,
                                    .has_partition = true,
                                    .deadline_ms = now_ms + TIMEOUT_MS,
                                    .cost_class = cost_ms};
    return job;
}

/* Returns 0 if the job is admitted, or else the time after which to return. */
static uint32_t offer(struct job *job)
{
    uint32_t after_ms = 0;

    if (!backlog_add(backlog, &job->request, now_ms)) {
        after_ms = job->request.queued.retry_after_ms;
        free(job);
    }
    return after_ms;
}

static unsigned flood(uint8_t partition, uint32_t cost_ms)
{
    unsigned count = 0;

    while (offer(job_new(partition, cost_ms)) == 0) {
        count++;
    }
    return count;
}

static void work(void)
{
    struct backlog_batch batch;

    backlog_take(backlog, now_ms, &batch);
    while (batch.dropped != NULL) {
        struct request *request = batch.dropped;

        batch.dropped = request->next;
        tallies[request->message->partition.data[0]].dropped++;
        free(request);
    }
    if (batch.run != NULL) {
        struct tally *tally = &tallies[batch.run->message->partition.data[0]];
        uint64_t cost_ms = batch.run->cost_class;

        now_ms += cost_ms;
        tally->done++;
        tally->work_ms += cost_ms;
        user_work_ms[number_min(batch.run->ticket.user[0], 2)] += cost_ms;
        tally->longest_ms = number_max(tally->longest_ms, now_ms - batch.run->queued.since_ms);
        backlog_finish(backlog, &batch, 1000u * cost_ms, now_ms);
        free(batch.run);
    }
}

/* The costs of 1 and 10 ms are known afterwards. */
static void begin(void)
{
    backlog = backlog_new(1, 2);
    ck_assert_ptr_nonnull(backlog);
    for (unsigned i = 0; i < 2000; i++) {
        (void)offer(job_new(0, i % 2 == 0 ? 1 : 10));
        work();
    }
    memset(tallies, 0, sizeof tallies);
    memset(user_work_ms, 0, sizeof user_work_ms);
}

static void end(void)
{
    while (backlog_waiting(backlog) > 0) {
        free(backlog_remove(backlog));
    }
    ck_assert_uint_eq(backlog_load(backlog, now_ms).wait_ms, 0);
    backlog_free(backlog);
}

START_TEST(a_flood_is_admitted_up_to_three_quarters_of_its_time)
{
    ck_assert_uint_eq(flood(1, 10), 300);
    ck_assert_uint_ge(offer(job_new(1, 10)), 2990);
}
END_TEST

START_TEST(admitted_work_ends_in_time_although_other_connections_take_turns)
{
    (void)flood(1, 10);
    for (unsigned i = 0; i < 8000; i++) {
        struct job *job = job_new(1, i % 3 == 0 ? 1 : 10);

        job->request.caller = &callers[i % (CALLERS - 1) + 1];
        (void)offer(job);
        if (i % 4 == 0) {
            work();
        }
    }
    ck_assert_uint_eq(tallies[1].dropped, 0);
    ck_assert_uint_lt(tallies[1].longest_ms, TIMEOUT_MS);
}
END_TEST

static void offer_for_batches(uint8_t partition, uint32_t cost_ms, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct job *job = job_new(partition, cost_ms);

        job->request.gathers = true;
        ck_assert_uint_eq(offer(job), 0);
    }
}

/* Returns the time that the next batch takes. */
static uint64_t work_on_batch(void)
{
    struct backlog_batch batch;
    uint64_t took_ms = 0;

    backlog_take(backlog, now_ms, &batch);
    for (struct request *request = batch.run, *next; request != NULL; request = next) {
        next = request->next;
        took_ms += request->cost_class;
        free(request);
    }
    now_ms += took_ms;
    backlog_finish(backlog, &batch, 1000u * took_ms, now_ms);
    return took_ms;
}

START_TEST(a_cheap_request_waits_for_one_small_batch_of_a_costly_flood)
{
    offer_for_batches(1, 10, 100);
    ck_assert_uint_eq(work_on_batch(), 10 * BACKLOG_BATCH_FEW);
    offer_for_batches(2, 1, 1);
    ck_assert_uint_eq(work_on_batch(), 1);
    offer_for_batches(2, 1, 100);
    ck_assert_uint_eq(work_on_batch(), BACKLOG_BATCH_MAX);
}
END_TEST

START_TEST(a_request_beyond_the_step_joins_the_next_batch_but_waits_for_nobody)
{
    offer_for_batches(1, 1, 3);
    ck_assert_uint_eq(work_on_batch(), 2);
    offer_for_batches(1, 1, 1);
    ck_assert_uint_eq(work_on_batch(), 2);
    offer_for_batches(1, 1, 7);
    ck_assert_uint_eq(work_on_batch(), 4);
    ck_assert_uint_eq(work_on_batch(), 2);
    ck_assert_uint_eq(work_on_batch(), 1);
}
END_TEST

START_TEST(two_floods_on_one_connection_get_equal_time)
{
    for (unsigned i = 0; i < 20000; i++) {
        (void)flood(1, 10);
        (void)flood(2, 1);
        work();
        if (i == 10000) {
            memset(tallies, 0, sizeof tallies); /* the shares have settled */
        }
    }
    ck_assert_int_le(llabs((long long)tallies[1].work_ms - (long long)tallies[2].work_ms), 20);
    ck_assert_uint_eq(tallies[1].dropped + tallies[2].dropped, 0);
}
END_TEST

START_TEST(a_flood_delays_no_other_partition_no_login_and_no_urgent_use)
{
    struct job *job = job_new(_i == 0 ? 2 : 1, 1);

    (void)flood(1, 10);
    job->message.op_case = _i == 1 ? QUADHSM__REQUEST__OP_LOGIN : QUADHSM__REQUEST__OP_USE;
    job->message.waits_in_queue = _i != 2;
    job->request.deadline_ms = now_ms + (_i == 3 ? 100 : TIMEOUT_MS);
    job->request.must_run = _i == 4;
    ck_assert_uint_eq(offer(job), 0);
    work();
    work();
    ck_assert_uint_eq(tallies[1].work_ms + tallies[2].work_ms, 11);
}
END_TEST

START_TEST(a_first_burst_fills_half_of_the_queue_and_is_cut_once_its_cost_is_known)
{
    ck_assert_uint_eq(flood(1, 5), BACKLOG_COUNT_MAX / 2);
    ck_assert_uint_eq(offer(job_new(2, 5)), 0);
    for (unsigned i = 0; i < 40; i++) {
        work();
    }
    ck_assert_uint_gt(backlog_waiting(backlog), TIMEOUT_MS / 5 / 2);
    ck_assert_uint_lt(backlog_waiting(backlog), TIMEOUT_MS / 4);
}
END_TEST

START_TEST(large_requests_fill_half_of_the_bytes)
{
    for (unsigned i = 0; i < 6; i++) {
        struct job *job = job_new(i < 5 ? 1 : 2, 1);

        job->request.size = BACKLOG_SIZE_MAX / 8;
        ck_assert((offer(job) == 0) == (i != 4));
    }
}
END_TEST

static uint32_t offer_released(uint8_t id, enum request_origin origin)
{
    struct job *job = job_new(1, 10);

    job->message.waits_in_queue = false;
    job->request.origin = origin;
    job->id[4] = id; /* all ids fall into one set of the cache */
    return offer(job);
}

START_TEST(a_released_client_gets_a_short_queue_that_prefers_old_calls)
{
    while (offer_released(1, REQUEST_FROM_CLIENT) == 0) {
    }
    ck_assert_uint_eq(backlog_waiting(backlog), ADMISSION_SHORT_MS / 10 + 1);
    now_ms += 500;
    ck_assert_uint_ne(offer_released(2, REQUEST_FROM_CLIENT), 0);
    ck_assert_uint_eq(offer_released(1, REQUEST_FROM_CLIENT), 0);
    ck_assert_uint_eq(offer_released(3, REQUEST_FROM_CONTROL), 0);
}
END_TEST

START_TEST(expired_and_abandoned_requests_are_dropped_unless_they_must_run)
{
    for (uint8_t partition = 1; partition <= 2; partition++) {
        struct job *job = job_new(partition, 1);

        job->request.must_run = partition == 2;
        ck_assert_uint_eq(offer(job), 0);
    }
    now_ms += _i == 0 ? TIMEOUT_MS : 0;
    atomic_store(&callers[0].gone, _i == 1);
    work();
    work();
    atomic_store(&callers[0].gone, false);
    ck_assert(tallies[1].dropped == 1 && tallies[2].done == 1);
    ck_assert_uint_eq(backlog_load(backlog, now_ms).refusals, _i == 0 ? 1 : 0);
}
END_TEST

START_TEST(the_load_tells_a_queue_that_moves_from_one_that_stands)
{
    now_ms += 9000;
    ck_assert_uint_eq(backlog_load(backlog, now_ms).stalled_ms, 0);
    (void)offer(job_new(1, 10));
    now_ms += 700;
    (void)offer(job_new(1, 10));
    ck_assert_uint_eq(backlog_load(backlog, now_ms).stalled_ms, 700);
    ck_assert_uint_ge(backlog_load(backlog, now_ms).wait_ms, 19);
    work();
    ck_assert_uint_eq(backlog_load(backlog, now_ms).stalled_ms, 0);
    ck_assert_uint_eq(backlog_load(backlog, now_ms).pending, 1);
}
END_TEST

START_TEST(overload_begins_when_refusals_last_and_ends_after_them)
{
    static const unsigned steps_ms[] = {0, BACKLOG_OVERLOAD_BEGIN_MS, BACKLOG_OVERLOAD_BEGIN_MS - 1,
                                        1};

    for (unsigned i = 0; i < 4; i++) {
        now_ms += steps_ms[i];
        (void)flood(1, 10);
        ck_assert(backlog_load(backlog, now_ms).overloaded == (i == 3));
    }
    ck_assert(backlog_load(backlog, now_ms + BACKLOG_OVERLOAD_END_MS - 1).overloaded);
    ck_assert(!backlog_load(backlog, now_ms + BACKLOG_OVERLOAD_END_MS).overloaded);
}
END_TEST

/* ---- The users of one partition. */

static struct job *job_of_user(uint16_t user, uint32_t cost_ms)
{
    struct job *job = job_new(1, cost_ms);

    job->request.ticket.user[0] = (uint8_t)user;
    job->request.ticket.user[1] = (uint8_t)(user >> 8);
    return job;
}

static unsigned flood_as(uint16_t user, uint32_t cost_ms)
{
    unsigned count = 0;

    while (offer(job_of_user(user, cost_ms)) == 0) {
        count++;
    }
    return count;
}

START_TEST(a_flood_delays_no_other_user_client_or_role_of_its_partition)
{
    struct job *job = job_of_user(_i == 0, 1);

    (void)flood(1, 10);
    job->request.client[0] = _i == 1;
    job->request.ticket.role = _i == 2 ? HSM_ROLE_CO : HSM_ROLE_NONE;
    ck_assert_uint_eq(offer(job), 0);
    work();
    work();
    ck_assert_uint_eq(tallies[1].work_ms, 11);
}
END_TEST

START_TEST(flooding_users_divide_the_share_of_their_partition_and_end_in_time)
{
    for (unsigned i = 0; i < 30000; i++) {
        (void)flood_as(1, 10);
        (void)flood_as(2, 1);
        (void)flood(2, 10);
        work();
        if (i == 15000) {
            memset(tallies, 0, sizeof tallies); /* the shares have settled */
            memset(user_work_ms, 0, sizeof user_work_ms);
        }
    }
    ck_assert_int_le(llabs((long long)tallies[1].work_ms - (long long)tallies[2].work_ms), 20);
    ck_assert_int_le(llabs((long long)user_work_ms[1] - (long long)user_work_ms[2]), 20);
    ck_assert_uint_eq(tallies[1].dropped + tallies[2].dropped, 0);
}
END_TEST

START_TEST(a_quiet_user_takes_only_its_own_work_from_the_room_of_a_flood)
{
    ck_assert_uint_eq(offer(job_of_user(2, 10)), 0);
    ck_assert_uint_eq(flood_as(1, 10), 299);
}
END_TEST

START_TEST(users_beyond_the_limit_share_a_queue_until_others_have_left)
{
    const uint16_t first_beyond = BACKLOG_USERS_MAX + 1;

    for (uint16_t user = 1; user < BACKLOG_USERS_MAX; user++) {
        ck_assert_uint_eq(offer(job_of_user(user, 1)), 0);
    }
    ck_assert_uint_gt(flood_as(BACKLOG_USERS_MAX, 10), 0);
    ck_assert_uint_gt(flood_as(first_beyond, 10), 0);
    ck_assert_uint_eq(flood_as(first_beyond + 1, 10), 0);
    for (unsigned i = 0; i < BACKLOG_USERS_MAX; i++) {
        work();
    }
    ck_assert_uint_gt(flood_as(first_beyond + 1, 10), 0);
}
END_TEST

/* ---- The queue of a service thread. */

static void become_service(unsigned count)
{
    backlog_free(backlog);
    backlog = backlog_new_for_service(count);
    ck_assert_ptr_nonnull(backlog);
}

START_TEST(service_threads_divide_the_bytes)
{
    become_service(2);
    for (unsigned i = 0; i < 3; i++) {
        struct job *job = job_new(1, 1);

        job->request.size = BACKLOG_SIZE_MAX / 8;
        ck_assert((offer(job) == 0) == (i < 2));
    }
}
END_TEST

START_TEST(the_turn_of_a_connection_lasts_for_the_requests_that_it_had)
{
    static const unsigned arrivals[] = {0, 1, 0, 1}, turns[] = {0, 0, 1, 1, 0, 0};

    become_service(1);
    for (unsigned i = 0; i < 4; i++) {
        struct job *job = job_new(1, 1);

        job->request.caller = &callers[arrivals[i]];
        ck_assert_uint_eq(offer(job), 0);
    }
    for (unsigned i = 0; i < 6; i++) {
        struct backlog_batch batch;

        backlog_take(backlog, now_ms, &batch);
        ck_assert_ptr_eq(batch.run->caller, &callers[turns[i]]);
        backlog_finish(backlog, &batch, 1, now_ms);
        free(batch.run);
        ck_assert_uint_eq(offer(job_new(1, 1)), 0);
    }
}
END_TEST

/* Keep @count bulk requests of @items waiting for two time spans. Each takes a millisecond. */
static bool overloads(unsigned count, size_t items)
{
    static Quadhsm__UseMany many;

    many.n_items = items;
    become_service(1);
    while (tallies[1].done <= 2 * BACKLOG_OVERLOAD_BEGIN_MS) {
        while (backlog_waiting(backlog) <= count) {
            struct job *job = job_new(1, 1);

            job->message.op_case = QUADHSM__REQUEST__OP_USE_MANY;
            job->message.use_many = &many;
            ck_assert_uint_eq(offer(job), 0);
        }
        work();
    }
    return backlog_load(backlog, now_ms).overloaded;
}

START_TEST(a_standing_queue_overloads_a_service_thread_without_a_refusal)
{
    static const struct {
        unsigned count, items;
        bool overloaded;
    } rows[] = {{BACKLOG_DELAY_MS, USE_ITEMS_MAX, true},
                {BACKLOG_DELAY_MS - 1, USE_ITEMS_MAX, false},
                {BACKLOG_DELAY_COUNT, 1, true},
                {BACKLOG_DELAY_COUNT - 1, 1, false}};

    ck_assert(overloads(rows[_i].count, rows[_i].items) == rows[_i].overloaded);
    ck_assert_uint_eq(backlog_load(backlog, now_ms).refusals, 0);
    ck_assert(!backlog_load(backlog, now_ms + BACKLOG_OVERLOAD_END_MS).overloaded);
}
END_TEST

START_TEST(a_pause_of_the_machine_is_no_overload)
{
    become_service(1);
    for (unsigned i = 0; i < 2 * BACKLOG_DELAY_COUNT; i++) {
        ck_assert_uint_eq(offer(job_new(1, 1)), 0);
    }
    work();
    now_ms += 2 * BACKLOG_OVERLOAD_BEGIN_MS;
    work();
    ck_assert(!backlog_load(backlog, now_ms).overloaded);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("backlog");
    TCase *group = tcase_create("backlog");

    tcase_add_checked_fixture(group, begin, end);
    tcase_add_test(group, a_flood_is_admitted_up_to_three_quarters_of_its_time);
    tcase_add_test(group, admitted_work_ends_in_time_although_other_connections_take_turns);
    tcase_add_test(group, a_cheap_request_waits_for_one_small_batch_of_a_costly_flood);
    tcase_add_test(group, a_request_beyond_the_step_joins_the_next_batch_but_waits_for_nobody);
    tcase_add_test(group, two_floods_on_one_connection_get_equal_time);
    tcase_add_loop_test(group, a_flood_delays_no_other_partition_no_login_and_no_urgent_use, 0, 5);
    tcase_add_test(group, a_first_burst_fills_half_of_the_queue_and_is_cut_once_its_cost_is_known);
    tcase_add_test(group, large_requests_fill_half_of_the_bytes);
    tcase_add_test(group, a_released_client_gets_a_short_queue_that_prefers_old_calls);
    tcase_add_loop_test(group, expired_and_abandoned_requests_are_dropped_unless_they_must_run, 0,
                        2);
    tcase_add_test(group, the_load_tells_a_queue_that_moves_from_one_that_stands);
    tcase_add_test(group, overload_begins_when_refusals_last_and_ends_after_them);
    tcase_add_loop_test(group, a_flood_delays_no_other_user_client_or_role_of_its_partition, 0, 3);
    tcase_add_test(group, flooding_users_divide_the_share_of_their_partition_and_end_in_time);
    tcase_add_test(group, a_quiet_user_takes_only_its_own_work_from_the_room_of_a_flood);
    tcase_add_test(group, users_beyond_the_limit_share_a_queue_until_others_have_left);
    tcase_add_test(group, service_threads_divide_the_bytes);
    tcase_add_test(group, the_turn_of_a_connection_lasts_for_the_requests_that_it_had);
    tcase_add_loop_test(group, a_standing_queue_overloads_a_service_thread_without_a_refusal, 0, 4);
    tcase_add_test(group, a_pause_of_the_machine_is_no_overload);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
