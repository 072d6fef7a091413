/* Tests the text format of Prometheus, byte by byte. */
#include "base/promtext.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

static struct promtext text;

static void begin(void)
{
    promtext_init(&text);
}

/* Checks that the written text equals @wanted. */
static void expect(const char *wanted)
{
    size_t size;
    char *base;

    ck_assert_int_eq(promtext_take(&text, &base, &size), QH_OK);
    ck_assert_uint_eq(size, strlen(wanted));
    ck_assert_mem_eq(base, wanted, size);
    free(base);
}

START_TEST(a_family_has_its_help_and_type_before_its_samples)
{
    promtext_family(&text, "keys", PROMTEXT_GAUGE, "How many keys.");
    promtext_value(&text, 3, "partition", "a", "kind", "b", NULL);
    promtext_single(&text, "made_total", PROMTEXT_COUNTER, "Made.", 7);
    expect("# HELP keys How many keys.\n# TYPE keys gauge\nkeys{partition=\"a\",kind=\"b\"} 3\n"
           "# HELP made_total Made.\n# TYPE made_total counter\nmade_total 7\n");
}
END_TEST

START_TEST(a_label_cannot_leave_its_quotes)
{
    promtext_family(&text, "a", PROMTEXT_GAUGE, "A.");
    promtext_value(&text, 1, "l", "x\"} 9 \\", NULL);
    promtext_value(&text, 1, "l", "x\ny", NULL);
    promtext_value(&text, 1, "l", "\xff", NULL);
    promtext_value(&text, 1, "l", "Zürich", NULL);
    expect("# HELP a A.\n# TYPE a gauge\na{l=\"x\\\"} 9 \\\\\"} 1\na{l=\"x?y\"} 1\na{l=\"?\"} 1\n"
           "a{l=\"Zürich\"} 1\n");
}
END_TEST

START_TEST(whole_numbers_are_exact_and_others_short)
{
    promtext_family(&text, "a", PROMTEXT_GAUGE, "A.");
    promtext_value(&text, 0, NULL);
    promtext_value(&text, 9007199254740991.0, NULL);
    promtext_value(&text, 0.1, NULL);
    promtext_value(&text, -2.5, NULL);
    promtext_value(&text, (double)INFINITY, NULL);
    promtext_value(&text, (double)-INFINITY, NULL);
    promtext_value(&text, (double)NAN, NULL);
    expect("# HELP a A.\n# TYPE a gauge\na 0\na 9007199254740991\na 0.1\na -2.5\na +Inf\na -Inf\n"
           "a NaN\n");
}
END_TEST

START_TEST(buckets_of_a_histogram_contain_those_below)
{
    struct histogram_total total = {.counts = {2, 1}, .sum_ns = 1500000000};
    size_t size;
    char *base;

    total.counts[HISTOGRAM_BOUNDS] = 4;
    promtext_family(&text, "t", PROMTEXT_HISTOGRAM, "T.");
    promtext_durations(&text, &total, "l", "v");
    promtext_durations(&text, &total, NULL, NULL);
    promtext_add(&text, "", 1); /* a zero byte, for strstr() */
    ck_assert_int_eq(promtext_take(&text, &base, &size), QH_OK);
    ck_assert_ptr_nonnull(strstr(base, "t_bucket{l=\"v\",le=\"5e-05\"} 2\n"));
    ck_assert_ptr_nonnull(strstr(base, "t_bucket{l=\"v\",le=\"0.0001\"} 3\n"));
    ck_assert_ptr_nonnull(strstr(base, "t_bucket{l=\"v\",le=\"10\"} 3\n"));
    ck_assert_ptr_nonnull(strstr(base, "t_bucket{l=\"v\",le=\"+Inf\"} 7\n"
                                       "t_sum{l=\"v\"} 1.5\nt_count{l=\"v\"} 7\n"));
    ck_assert_ptr_nonnull(strstr(base, "t_bucket{le=\"+Inf\"} 7\nt_sum 1.5\nt_count 7\n"));
    free(base);
}
END_TEST

START_TEST(a_text_ends_at_its_largest_size)
{
    static char half[PROMTEXT_SIZE_MAX / 2];
    size_t size;
    char *base;

    promtext_add(&text, half, sizeof half);
    promtext_add(&text, half, sizeof half);
    ck_assert_int_eq(promtext_take(&text, &base, &size), QH_OK);
    ck_assert_uint_eq(size, PROMTEXT_SIZE_MAX);
    free(base);
    promtext_add(&text, half, sizeof half);
    promtext_add(&text, half, sizeof half);
    promtext_add(&text, half, 1);
    ck_assert_int_eq(promtext_take(&text, &base, &size), QH_ELIMIT);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("promtext");
    TCase *tcase = tcase_create("promtext");

    tcase_add_checked_fixture(tcase, begin, NULL);
    tcase_add_test(tcase, a_family_has_its_help_and_type_before_its_samples);
    tcase_add_test(tcase, a_label_cannot_leave_its_quotes);
    tcase_add_test(tcase, whole_numbers_are_exact_and_others_short);
    tcase_add_test(tcase, buckets_of_a_histogram_contain_those_below);
    tcase_add_test(tcase, a_text_ends_at_its_largest_size);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
