/* Histograms of durations. */
#include "raft-glue/base/histogram.h"

#include "tests/lib/test.h"

START_TEST(a_bound_belongs_to_the_range_below_it)
{
    struct durations durations = {0};
    struct durations_total total = {0};

    for (unsigned i = 0; i < DURATIONS_BOUNDS; i++) {
        durations_note(&durations, durations_bounds_ns[i]);
        durations_note(&durations, durations_bounds_ns[i] + 1);
    }
    durations_add(&durations, &total);
    ck_assert_uint_eq(total.counts[0], 1);
    for (unsigned i = 1; i < DURATIONS_BOUNDS; i++) {
        ck_assert_uint_eq(total.counts[i], 2);
    }
    ck_assert_uint_eq(total.counts[DURATIONS_BOUNDS], 1);
}
END_TEST

START_TEST(bounds_ascend)
{
    for (unsigned i = 1; i < DURATIONS_BOUNDS; i++) {
        ck_assert_uint_gt(durations_bounds_ns[i], durations_bounds_ns[i - 1]);
    }
}
END_TEST

START_TEST(several_histograms_add_up)
{
    struct durations first = {0}, second = {0};
    struct durations_total total = {0};

    durations_note(&first, 1000);
    durations_note(&first, 0);
    durations_note(&second, 2000);
    durations_add(&first, &total);
    durations_add(&second, &total);
    ck_assert_uint_eq(total.counts[0], 3);
    ck_assert_uint_eq(total.sum_ns, 3000);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("durations");
    TCase *tcase = tcase_create("durations");

    tcase_add_test(tcase, a_bound_belongs_to_the_range_below_it);
    tcase_add_test(tcase, bounds_ascend);
    tcase_add_test(tcase, several_histograms_add_up);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
