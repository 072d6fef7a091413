/* Tests the window on a model of a link with a round trip time and a bandwidth. */
#include "raft-glue/guard/window.h"

#include "tests/lib/test.h"

#define QUEUE_MAX 1024u

struct route {
    unsigned round_trip_ms, kbit_per_s;
};

static struct window window;
static uint64_t now_ms, position, free_us, delay_ms;
static struct {
    uint64_t size, position, sent_ms, answered_ms;
} queue[QUEUE_MAX];
static unsigned first, end;

static void setup(void)
{
    window_init(&window);
    now_ms = position = free_us = 0;
    first = end = 0;
}

static void send_message(struct route route)
{
    uint64_t size = window_message_size(&window);

    ck_assert_uint_lt(end - first, QUEUE_MAX);
    position += size;
    free_us = (free_us > 1000 * now_ms ? free_us : 1000 * now_ms) + size * 8000 / route.kbit_per_s;
    queue[end % QUEUE_MAX].size = size;
    queue[end % QUEUE_MAX].position = position;
    queue[end % QUEUE_MAX].sent_ms = now_ms;
    queue[end++ % QUEUE_MAX].answered_ms = free_us / 1000 + route.round_trip_ms;
    window_sent(&window, size, position, now_ms);
}

/* Returns the used share of the link in percent, and sets the longest delay of an answer. */
static uint64_t transfer(struct route route, unsigned seconds)
{
    uint64_t answered = 0;

    delay_ms = 0;
    for (uint64_t end_ms = now_ms + 1000ull * seconds; now_ms < end_ms; now_ms++) {
        for (; first < end && queue[first % QUEUE_MAX].answered_ms <= now_ms; first++) {
            uint64_t took_ms = now_ms - queue[first % QUEUE_MAX].sent_ms;

            answered += queue[first % QUEUE_MAX].size;
            delay_ms = took_ms > delay_ms ? took_ms : delay_ms;
            window_answered(&window, queue[first % QUEUE_MAX].size,
                            queue[first % QUEUE_MAX].position, now_ms);
        }
        while (window_has_room(&window)) {
            send_message(route);
        }
    }
    return answered * 8 / 10 / seconds / route.kbit_per_s;
}

static const struct route routes[] = {{150, 10000}, {400, 10000}, {1, 10000}, {150, 100000}};

START_TEST(the_window_fills_a_link_and_keeps_its_queue_short)
{
    (void)transfer(routes[_i], 10);
    ck_assert_uint_ge(transfer(routes[_i], 20), 95);
    ck_assert_uint_le(delay_ms, routes[_i].round_trip_ms + 3 * WINDOW_QUEUE_MS);
}
END_TEST

START_TEST(the_window_stays_between_its_limits)
{
    (void)transfer((struct route){150, 10000000}, 5);
    ck_assert_uint_eq(window.size, WINDOW_SIZE_MAX);
    for (unsigned i = 0; i < 400 && window.size > WINDOW_SIZE_MIN; i++) {
        (void)transfer((struct route){150, 1000}, 1);
    }
    ck_assert_uint_eq(window.size, WINDOW_SIZE_MIN);
    (void)transfer((struct route){150, 1000}, 60);
    ck_assert_uint_ge(window.size, WINDOW_SIZE_MIN);
    ck_assert_uint_le(window.size, 2ull * WINDOW_SIZE_MIN);
}
END_TEST

START_TEST(the_window_recovers_when_the_route_becomes_longer)
{
    (void)transfer((struct route){1, 10000}, 5);
    (void)transfer((struct route){400, 10000}, 20);
    ck_assert_uint_ge(transfer((struct route){400, 10000}, 10), 95);
}
END_TEST

START_TEST(a_slow_answer_does_not_shrink_a_window_that_was_not_full)
{
    window_sent(&window, 100, 1, 0);
    window_answered(&window, 100, 1, 1);
    window_sent(&window, 100, 2, 1);
    window_answered(&window, 100, 2, 5000);
    ck_assert_uint_eq(window.size, WINDOW_SIZE_FIRST);
}
END_TEST

START_TEST(lost_messages_leave_the_window)
{
    window_sent(&window, WINDOW_SIZE_FIRST - 1, 1, 0);
    ck_assert(window_has_room(&window));
    window_sent(&window, 1, 2, 0);
    ck_assert(!window_has_room(&window));
    window_forget(&window);
    ck_assert(window_has_room(&window));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("window");
    TCase *tcase = tcase_create("window");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_loop_test(tcase, the_window_fills_a_link_and_keeps_its_queue_short, 0,
                        sizeof routes / sizeof routes[0]);
    tcase_add_test(tcase, the_window_stays_between_its_limits);
    tcase_add_test(tcase, the_window_recovers_when_the_route_becomes_longer);
    tcase_add_test(tcase, a_slow_answer_does_not_shrink_a_window_that_was_not_full);
    tcase_add_test(tcase, lost_messages_leave_the_window);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
