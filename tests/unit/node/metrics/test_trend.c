/* Tests the record of a node's last hours: points, gaps, and the removal of old points. */
#include "node/metrics/trend.h"

#include "tests/lib/test.h"

#define START_MS (1000000u * (uint64_t)TREND_STEP_MS + 30000u) /* in the middle of a step */

static struct trend trend;
static struct opcount_uses sums;

static void use(unsigned range, unsigned count)
{
    sums.used += count;
    sums.durations.counts[range] += count;
}

START_TEST(a_point_has_what_happened_in_its_step)
{
    ck_assert(trend_is_due(&trend, START_MS));
    use(3, 7); /* before */
    trend_note(&trend, START_MS, &sums);
    ck_assert(!trend_is_due(&trend, START_MS + 29999));
    ck_assert(trend_is_due(&trend, START_MS + 30000));
    use(5, 100);
    sums.failed += 2;
    trend_note(&trend, START_MS + 30000, &sums);
    ck_assert_uint_eq(trend_point(&trend, 0)->used, 100);
    ck_assert_uint_eq(trend_point(&trend, 0)->failed, 2);
    ck_assert_uint_eq(trend_point(&trend, 0)->ms, 30000);
    ck_assert_uint_gt(trend_point(&trend, 0)->median_ns, histogram_bounds_ns[4]);
    ck_assert_uint_le(trend_point(&trend, 0)->p99_ns, histogram_bounds_ns[5]);
    ck_assert_uint_eq(trend_point(&trend, 1)->ms, 0);
}
END_TEST

START_TEST(steps_that_were_missed_are_gaps)
{
    trend_note(&trend, START_MS, &sums);
    use(1, 5);
    trend_note(&trend, START_MS + TREND_STEP_MS, &sums);
    use(1, 9);
    trend_note(&trend, START_MS + 3 * (uint64_t)TREND_STEP_MS, &sums);
    use(1, 6);
    trend_note(&trend, START_MS + 4 * (uint64_t)TREND_STEP_MS, &sums);
    ck_assert_uint_eq(trend_point(&trend, 0)->used, 6);
    ck_assert_uint_eq(trend_point(&trend, 1)->ms, 0);
    ck_assert_uint_eq(trend_point(&trend, 2)->ms, 0);
    ck_assert_uint_eq(trend_point(&trend, 3)->used, 5);
}
END_TEST

START_TEST(the_oldest_point_makes_room_and_a_long_gap_clears_all)
{
    uint64_t now_ms = START_MS;

    trend_note(&trend, now_ms, &sums);
    for (unsigned i = 1; i <= TREND_POINTS + 1; i++) {
        use(0, i);
        now_ms += TREND_STEP_MS;
        trend_note(&trend, now_ms, &sums);
    }
    ck_assert_uint_eq(trend_point(&trend, 0)->used, TREND_POINTS + 1);
    ck_assert_uint_eq(trend_point(&trend, TREND_POINTS - 1)->used, 2);
    trend_note(&trend, now_ms + 10 * (uint64_t)TREND_POINTS * TREND_STEP_MS, &sums);
    for (unsigned age = 0; age < TREND_POINTS; age++) {
        ck_assert_uint_eq(trend_point(&trend, age)->ms, 0);
    }
}
END_TEST

START_TEST(a_share_of_all_was_done_within_a_time)
{
    struct histogram_total durations = {0};

    ck_assert_uint_eq(trend_within_ns(&durations, 0.5), 0);
    durations.counts[2] = 99;
    durations.counts[HISTOGRAM_BOUNDS] = 1; /* longer than any bound */
    ck_assert_uint_le(trend_within_ns(&durations, 0.99), histogram_bounds_ns[2]);
    ck_assert_uint_gt(trend_within_ns(&durations, 0.01), histogram_bounds_ns[1]);
    ck_assert_uint_eq(trend_within_ns(&durations, 1), histogram_bounds_ns[HISTOGRAM_BOUNDS - 1]);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("trend");
    TCase *tcase = tcase_create("trend");

    tcase_add_test(tcase, a_point_has_what_happened_in_its_step);
    tcase_add_test(tcase, steps_that_were_missed_are_gaps);
    tcase_add_test(tcase, the_oldest_point_makes_room_and_a_long_gap_clears_all);
    tcase_add_test(tcase, a_share_of_all_was_done_within_a_time);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
