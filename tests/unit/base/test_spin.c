/* Tests when a thread polls, and how it backs off. */
#include "base/spin.h"

#include "tests/lib/test.h"

/* Let events pass until the thread polls. Returns how many it has slept for. */
static unsigned skips(struct spin *spin)
{
    unsigned count = 0;

    while (!spin_begin(spin)) {
        count++;
        ck_assert_uint_le(count, SPIN_SKIPS_MAX);
    }
    return count;
}

static void succeed(struct spin *spin, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        spin_end(spin, true);
        ck_assert_uint_eq(skips(spin), 0);
    }
}

START_TEST(each_failure_doubles_the_pause_up_to_the_limit)
{
    static const unsigned expected[] = {0, 1, 3, 7, 15, 31, 63, 127, 255, 255};
    struct spin spin = {0};

    for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
        ck_assert_uint_eq(skips(&spin), expected[i]);
        spin_end(&spin, false);
    }
}
END_TEST

START_TEST(only_a_whole_series_of_successes_resets_the_pause)
{
    struct spin spin = {0};

    spin_end(&spin, false);
    ck_assert_uint_eq(skips(&spin), 1);
    succeed(&spin, SPIN_SERIES - 1);
    spin_end(&spin, false);
    ck_assert_uint_eq(skips(&spin), 3);
    succeed(&spin, SPIN_SERIES);
    spin_end(&spin, false);
    ck_assert_uint_eq(skips(&spin), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("spin");
    TCase *tcase = tcase_create("spin");

    tcase_add_test(tcase, each_failure_doubles_the_pause_up_to_the_limit);
    tcase_add_test(tcase, only_a_whole_series_of_successes_resets_the_pause);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
