/* Tests for which clients a service thread polls, and for how long. Time is a number here. */
#include "node/port/busy_poll.h"

#include "tests/lib/test.h"

static struct busy_poll busy_poll;
static uint64_t now_ns;

static void set_up(void)
{
    busy_poll = (struct busy_poll){0};
    now_ns = 1;
}

/* One turn of the loop, @after_ns after the last one. Returns true if the thread polls then. */
static bool turn(uint64_t after_ns, uintptr_t source, unsigned requests, bool answered)
{
    for (unsigned i = 0; i < requests; i++) {
        busy_poll_request(&busy_poll, source);
    }
    now_ns += after_ns;
    return busy_poll_turn(&busy_poll, answered, now_ns);
}

static void begin_streak(void)
{
    for (unsigned i = 1; i < BUSY_POLL_STREAK; i++) {
        ck_assert(!turn(1, 1, 1, true));
    }
    ck_assert(turn(1, 1, 1, true));
}

START_TEST(the_thread_polls_after_each_request_of_a_lone_client_until_the_limit)
{
    begin_streak();
    for (unsigned i = 0; i < 100; i++) {
        ck_assert(turn(BUSY_POLL_NS - 1, 0, 0, true));
        ck_assert(turn(0, 1, 1, true));
    }
    ck_assert(!turn(BUSY_POLL_NS, 0, 0, true));
    ck_assert(!turn(1, 0, 0, true));
}
END_TEST

START_TEST(other_work_ends_the_polling)
{
    static const struct {
        uintptr_t source;
        unsigned requests;
        bool answered;
    } others[] = {{2, 1, true}, {1, 2, true}, {1, 1, false}};

    begin_streak();
    ck_assert(!turn(1, others[_i].source, others[_i].requests, others[_i].answered));
    for (unsigned i = 1; i < BUSY_POLL_STREAK; i++) {
        ck_assert(!turn(1, 1, 1, true));
    }
}
END_TEST

START_TEST(a_far_client_causes_almost_no_polling)
{
    const unsigned requests = 100 * SPIN_SKIPS_MAX;
    unsigned polls = 0;

    for (unsigned i = 0; i < requests; i++) {
        if (turn(10 * BUSY_POLL_NS, 1, 1, true)) {
            polls++;
            ck_assert(!turn(BUSY_POLL_NS, 0, 0, true));
        }
    }
    ck_assert_uint_gt(polls, 0);
    ck_assert_uint_lt(polls, requests / 200);
}
END_TEST

/* The client shares the processor, and takes it from the polling thread. */
START_TEST(a_request_after_the_limit_is_no_success)
{
    begin_streak();
    ck_assert(!turn(2 * BUSY_POLL_NS, 1, 1, true));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("busy_poll");
    TCase *tcase = tcase_create("busy_poll");

    tcase_add_checked_fixture(tcase, set_up, NULL);
    tcase_add_test(tcase, the_thread_polls_after_each_request_of_a_lone_client_until_the_limit);
    tcase_add_loop_test(tcase, other_work_ends_the_polling, 0, 3);
    tcase_add_test(tcase, a_far_client_causes_almost_no_polling);
    tcase_add_test(tcase, a_request_after_the_limit_is_no_success);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
