/* Tests that the histogram of `quadhsm bench` has a bucket for every time, accurate to 3 %. */
#include "cli/bench/load.h"

#include "tests/lib/test.h"

START_TEST(each_time_is_told_within_a_step)
{
    for (unsigned shift = 0; shift < 63; shift++) {
        for (uint64_t offset = 0; offset < 3; offset++) {
            uint64_t ns = ((uint64_t)1 << shift) - 1 + offset, told;
            struct latency latency = {0};

            latency_add(&latency, ns);
            told = latency_within_ns(&latency, 0.99);
            ck_assert_uint_ge(told, ns);
            ck_assert_uint_le(told - ns, ns / LATENCY_STEPS);
        }
    }
}
END_TEST

START_TEST(parts_are_counted_over_all_threads)
{
    static struct latency one, other;

    ck_assert_uint_eq(latency_within_ns(&one, 0.5), 0);
    for (unsigned i = 0; i < 90; i++) {
        latency_add(&one, 10);
    }
    for (unsigned i = 0; i < 10; i++) {
        latency_add(&other, 20);
    }
    latency_merge(&one, &other);
    ck_assert_uint_eq(one.count, 100);
    ck_assert_uint_eq(latency_within_ns(&one, 0.5), 10);
    ck_assert_uint_eq(latency_within_ns(&one, 0.9), 10);
    ck_assert_uint_eq(latency_within_ns(&one, 0.91), 20);
    ck_assert_uint_eq(latency_within_ns(&one, 1), 20);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("latency");
    TCase *tcase = tcase_create("latency");

    tcase_add_test(tcase, each_time_is_told_within_a_step);
    tcase_add_test(tcase, parts_are_counted_over_all_threads);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
