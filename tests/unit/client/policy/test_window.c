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
    struct window window = {0};
    double now_ms = 0.0, free_ms = 0.0;

    for (size_t sent = 0, ended = 0; ended < BATCHES; ended++) {
        for (; sent < BATCHES && window_is_open(&window); sent++) {
            free_ms = (free_ms > now_ms ? free_ms : now_ms) + BATCH * path.call_ms;
            answer_ms[sent] = free_ms + path.round_trip_ms;
            samples[sent] =
                (struct window_sample){.count = BATCH,
                                       .limited = window_send(&window, BATCH),
                                       .answered = true,
                                       .latency_ms = (uint64_t)(answer_ms[sent] - now_ms),
                                       .round_trip_ms = path.round_trip_ms};
        }
        now_ms = answer_ms[ended];
        window_end(&window, &samples[ended]);
        ck_assert_double_le((double)window.latency_ms,
                            2.0 * (2.0 * path.round_trip_ms + WINDOW_DELAY_MS));
    }
    ck_assert_double_le(now_ms - answer_ms[BATCHES / 2], 1.02 * BATCHES / 2 * BATCH * path.call_ms);
}
END_TEST

START_TEST(a_window_that_is_not_needed_does_not_grow)
{
    struct window window = {0};

    window_end(&window, &(struct window_sample){
                            .count = 1, .limited = window_send(&window, 1), .answered = true});
    ck_assert_uint_eq(window.extra, 0);
}
END_TEST

START_TEST(refusals_and_failures_shrink_it_to_its_minimum)
{
    struct window window = {.extra = BATCH};

    for (unsigned i = 0; i < 3; i++) {
        (void)window_send(&window, BATCH);
        window_end(&window, &(struct window_sample){
                                .count = BATCH, .limited = true, .answered = _i, .refused = _i});
    }
    (void)window_send(&window, WINDOW_MIN - 1);
    ck_assert(window_is_open(&window));
    (void)window_send(&window, 1);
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
    tcase_add_test(group, a_window_that_is_not_needed_does_not_grow);
    tcase_add_loop_test(group, refusals_and_failures_shrink_it_to_its_minimum, 0, 2);
    tcase_add_test(group, only_a_call_that_has_waited_is_too_late);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
