/* Tests that requests reach a loop once and in order, whichever threads post them. */
#include "node/request/inbox.h"

#include <sched.h>

#include "tests/lib/test.h"

#define ROOM 3u
#define SENDERS 3u
#define EACH 300u

static uv_loop_t loop;
static struct inbox inbox;
static struct request requests[SENDERS * EACH];
static unsigned calls, total, arrived[SENDERS];

static void on_arrived(void *data, struct request *list)
{
    ck_assert_ptr_eq(data, &loop);
    calls++;
    for (; list != NULL; list = list->next) {
        size_t index = (size_t)(list - requests);

        ck_assert_uint_eq(index % EACH, arrived[index / EACH]);
        arrived[index / EACH]++;
        total++;
    }
}

static void begin(void)
{
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(inbox_init(&inbox, &loop, ROOM, on_arrived, &loop), QH_OK);
}

static void end(void)
{
    ck_assert_int_eq(uv_run(&loop, UV_RUN_DEFAULT), 0);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}

static bool is_foreign(const struct request *request)
{
    return request >= &requests[EACH];
}

START_TEST(requests_that_are_taken_back_make_room_and_leave_the_others_in_order)
{
    ck_assert(inbox_post(&inbox, &requests[EACH]));
    ck_assert(inbox_post(&inbox, &requests[0]));
    ck_assert(inbox_post(&inbox, &requests[EACH + 1]));
    ck_assert_ptr_eq(inbox_take_back(&inbox, is_foreign), &requests[EACH]);
    ck_assert_ptr_eq(requests[EACH].next, &requests[EACH + 1]);
    ck_assert_ptr_null(requests[EACH + 1].next);
    ck_assert_ptr_null(inbox_take_back(&inbox, is_foreign));
    ck_assert(inbox_post(&inbox, &requests[1]));
    ck_assert(inbox_post(&inbox, &requests[2]));
    (void)uv_run(&loop, UV_RUN_ONCE);
    ck_assert_uint_eq(total, 3);
    ck_assert_ptr_null(inbox_close(&inbox));
}
END_TEST

START_TEST(a_list_fits_whole_or_not_at_all)
{
    requests[0].next = &requests[1];
    requests[3].next = &requests[4];
    ck_assert(inbox_post(&inbox, &requests[0]));
    ck_assert(!inbox_post(&inbox, &requests[3]));
    ck_assert(inbox_post(&inbox, &requests[2]));
    ck_assert(!inbox_post(&inbox, &requests[5]));
    (void)uv_run(&loop, UV_RUN_ONCE);
    ck_assert_uint_eq(calls, 1);
    ck_assert_uint_eq(total, ROOM);
    ck_assert(inbox_post(&inbox, &requests[3]));
    ck_assert_ptr_eq(inbox_close(&inbox), &requests[3]);
}
END_TEST

START_TEST(the_loop_is_woken_once_and_not_after_the_end)
{
    inbox_wake(&inbox);
    (void)uv_run(&loop, UV_RUN_ONCE);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert_ptr_null(inbox_close(&inbox));
    inbox_wake(&inbox);
    ck_assert(!inbox_post(&inbox, &requests[0]));
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_uint_eq(calls, 1);
}
END_TEST

static void *send_all(void *data)
{
    struct request *own = data;

    for (unsigned i = 0; i < EACH; i++) {
        while (!inbox_post(&inbox, &own[i])) {
            (void)sched_yield();
        }
    }
    return NULL;
}

START_TEST(no_request_of_several_threads_is_left_waiting)
{
    pthread_t threads[SENDERS];

    for (size_t i = 0; i < SENDERS; i++) {
        ck_assert_int_eq(pthread_create(&threads[i], NULL, send_all, &requests[i * EACH]), 0);
    }
    while (total < SENDERS * EACH) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    ck_assert_ptr_null(inbox_close(&inbox));
    for (size_t i = 0; i < SENDERS; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
    }
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("inbox");
    TCase *tcase = tcase_create("inbox");

    tcase_add_checked_fixture(tcase, begin, end);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_list_fits_whole_or_not_at_all);
    tcase_add_test(tcase, the_loop_is_woken_once_and_not_after_the_end);
    tcase_add_test(tcase, no_request_of_several_threads_is_left_waiting);
    tcase_add_test(tcase, requests_that_are_taken_back_make_room_and_leave_the_others_in_order);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
