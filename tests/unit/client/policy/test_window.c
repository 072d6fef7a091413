/* Tests the window of a queue against a model of one node at a distance. */
#include "client/policy/window.h"

#include "tests/lib/test.h"

#define BATCH 64u
#define BATCHES 4000u

static const struct path {
    double call_ms, round_trip_ms;
} paths[] = {{0.02, 0.2}, {0.02, 50.0}, {0.04, 2.0}, {0.1, 200.0}, {0.6, 2.0}, {0.6, 50.0}};

/* The application always has calls. The first half of the batches lets the window find its size. */
START_TEST(the_node_is_busy_and_its_queue_stays_short)
{
    static struct window_sample samples[BATCHES];
    static double answer_ms[BATCHES];
    const struct path path = paths[_i];
    struct window window = WINDOW_INIT;
    double now_ms = 0.0, free_ms = 0.0;

    for (size_t sent = 0, ended = 0; ended < BATCHES; ended++) {
        for (; sent < BATCHES && window_is_open(&window); sent++) {
            free_ms = (free_ms > now_ms ? free_ms : now_ms) + BATCH * path.call_ms;
            answer_ms[sent] = free_ms + path.round_trip_ms;
            samples[sent] =
                (struct window_sample){.count = BATCH,
                                       .limit_ms = 10000,
                                       .answered = true,
                                       .latency_ms = (uint64_t)(answer_ms[sent] - now_ms),
                                       .round_trip_ms = path.round_trip_ms};
            window_send(&window, &samples[sent]);
        }
        now_ms = answer_ms[ended];
        window_end(&window, &samples[ended]);
        ck_assert_double_le((double)window.latency_ms,
                            2.0 * (2.0 * path.round_trip_ms + WINDOW_DELAY_MS));
    }
    ck_assert_double_le(now_ms - answer_ms[BATCHES / 2], 1.02 * BATCHES / 2 * BATCH * path.call_ms);
}
END_TEST

/* Each row is a request that is repeated with a window of 200, at a round trip of 100 ms. */
static const struct {
    struct window_sample sample;
    size_t weight_max;
} goals[] = {
    {{.count = 1, .answered = true, .latency_ms = 100}, 200},
    {{.count = 100, .answered = true, .latency_ms = 300}, 250},
    {{.count = 100, .answered = true, .latency_ms = 301}, WINDOW_USUAL},
    {{.count = 1, .size = 99 * WINDOW_CALL_SIZE, .answered = true, .latency_ms = 900}, 250},
    {{.count = 100, .answered = true, .refused = true}, WINDOW_USUAL},
    {{.count = 100}, WINDOW_USUAL},
    {{.count = 100, .answered = true, .latency_ms = 1000}, WINDOW_MIN},
    {{.count = 100, .latency_ms = 2000}, WINDOW_MIN},
};

START_TEST(requests_move_the_window_to_their_goal)
{
    struct window window = {.weight_max = 200};
    struct window_sample sample = goals[_i].sample;

    sample.limit_ms = 2000;
    sample.round_trip_ms = 100.0;
    for (unsigned i = 0; i < 10; i++) {
        window_send(&window, &sample);
        window_end(&window, &sample);
    }
    ck_assert_uint_eq(window.weight_max, goals[_i].weight_max);
}
END_TEST

START_TEST(a_refusal_is_no_silence)
{
    struct window window = WINDOW_INIT;
    struct window_sample sample = {.count = 1, .limit_ms = 2000, .refused = _i == 1};

    window_send(&window, &sample);
    window_end(&window, &sample);
    ck_assert(window.failing == !sample.refused);
}
END_TEST

START_TEST(a_window_holds_two_requests)
{
    struct window window = {.weight_max = WINDOW_MIN};

    ck_assert(window_fits(&window, WINDOW_MIN / 2, WINDOW_CALL_SIZE - 1));
    ck_assert(!window_fits(&window, WINDOW_MIN / 2, WINDOW_CALL_SIZE));
    window_send(&window, &(struct window_sample){.count = WINDOW_MIN - 1});
    ck_assert(window_is_open(&window));
    window_send(&window, &(struct window_sample){.count = 1});
    ck_assert(!window_is_open(&window));
}
END_TEST

START_TEST(only_a_call_that_has_waited_is_too_late)
{
    const struct window window = {.latency_ms = 100};

    ck_assert(!window_is_too_late(&window, 200, 1000));
    ck_assert(window_is_too_late(&window, 199, 1000));
    ck_assert(!window_is_too_late(&window, 50, 100));
    ck_assert(window_is_too_late(&window, 49, 100));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("window");
    TCase *group = tcase_create("window");

    tcase_add_loop_test(group, the_node_is_busy_and_its_queue_stays_short, 0,
                        sizeof paths / sizeof paths[0]);
    tcase_add_loop_test(group, requests_move_the_window_to_their_goal, 0,
                        sizeof goals / sizeof goals[0]);
    tcase_add_loop_test(group, a_refusal_is_no_silence, 0, 2);
    tcase_add_test(group, a_window_holds_two_requests);
    tcase_add_test(group, only_a_call_that_has_waited_is_too_late);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
