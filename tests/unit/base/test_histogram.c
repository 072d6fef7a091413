/* Histograms of durations. */
#include "base/histogram.h"

#include "tests/lib/test.h"

START_TEST(a_bound_belongs_to_the_range_below_it)
{
    struct histogram durations = {0};
    struct histogram_total total = {0};

    for (unsigned i = 0; i < HISTOGRAM_BOUNDS; i++) {
        histogram_note(&durations, histogram_bounds_ns[i]);
        histogram_note(&durations, histogram_bounds_ns[i] + 1);
    }
    histogram_add(&durations, &total);
    ck_assert_uint_eq(total.counts[0], 1);
    for (unsigned i = 1; i < HISTOGRAM_BOUNDS; i++) {
        ck_assert_uint_eq(total.counts[i], 2);
    }
    ck_assert_uint_eq(total.counts[HISTOGRAM_BOUNDS], 1);
}
END_TEST

START_TEST(bounds_ascend)
{
    for (unsigned i = 1; i < HISTOGRAM_BOUNDS; i++) {
        ck_assert_uint_gt(histogram_bounds_ns[i], histogram_bounds_ns[i - 1]);
    }
}
END_TEST

START_TEST(several_histograms_add_up)
{
    struct histogram first = {0}, second = {0};
    struct histogram_total total = {0};

    histogram_note(&first, 1000);
    histogram_note(&first, 0);
    histogram_note(&second, 2000);
    histogram_add(&first, &total);
    histogram_add(&second, &total);
    ck_assert_uint_eq(total.counts[0], 3);
    ck_assert_uint_eq(total.sum_ns, 3000);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("durations");
    TCase *tcase = tcase_create("durations");

    tcase_add_test(tcase, a_bound_belongs_to_the_range_below_it);
    tcase_add_test(tcase, bounds_ascend);
    tcase_add_test(tcase, several_histograms_add_up);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
