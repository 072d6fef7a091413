/* Tests building argument lists, and their limits. */
#include "base/os/arguments.h"

#include <signal.h>

#include "tests/lib/test.h"

static struct arguments arguments;

START_TEST(words_follow_the_initial_ones)
{
    const char *const wanted[] = {"a", "b", "--with", "value", "--wait", "30s", "c", "d"};

    arguments = (struct arguments){.list = {"a", "b"}};
    arguments_add_option(&arguments, "--without", NULL);
    arguments_add_option(&arguments, "--with", "value");
    arguments_add_format(&arguments, "--wait", "%us", 30u);
    arguments_add_all(&arguments, (const char *[]){"c", "d", NULL});
    for (unsigned i = 0; i < 8; i++) {
        ck_assert_str_eq(arguments.list[i], wanted[i]);
    }
    ck_assert_ptr_null(arguments.list[8]);
}
END_TEST

/* Fill the list up to limit @which, and then by @excess more. */
static void fill(int which, unsigned excess)
{
    arguments = (struct arguments){.value_count = 0};
    for (unsigned i = 0; which == 0 && i < ARGUMENTS_COUNT_MAX + excess; i++) {
        arguments_add(&arguments, "word");
    }
    for (unsigned i = 0; which == 1 && i < ARGUMENTS_VALUES_MAX + excess; i++) {
        arguments_add_format(&arguments, "-n", "%u", i);
    }
    if (which == 2) {
        arguments_add_format(&arguments, "-n", "%*d", (int)(ARGUMENTS_VALUE_LENGTH_MAX + excess),
                             0);
    }
}

START_TEST(full_list_still_ends_with_null)
{
    fill(_i, 0);
    ck_assert_ptr_nonnull(arguments.list[1]);
    ck_assert_ptr_null(arguments.list[ARGUMENTS_COUNT_MAX]);
}
END_TEST

START_TEST(exceeding_a_limit_aborts)
{
    fill(_i, 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("arguments");
    TCase *tcase = tcase_create("arguments");

    tcase_add_test(tcase, words_follow_the_initial_ones);
    tcase_add_loop_test(tcase, full_list_still_ends_with_null, 0, 3);
    tcase_add_loop_test_raise_signal(tcase, exceeding_a_limit_aborts, SIGABRT, 0, 3);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
