/* Tests that a roster counts the items that do not fit. */
#include "health/roster.h"

#include <string.h>

#include "tests/lib/test.h"

START_TEST(an_item_that_ends_at_the_limit_is_listed)
{
    struct roster roster = {0};

    roster_add(&roster, "a");
    roster_add(&roster, "%*s", (int)ROSTER_LENGTH_MAX - 3, "b");
    ck_assert_uint_eq(strlen(roster.text), ROSTER_LENGTH_MAX);
    roster_add(&roster, "c");
    ck_assert_str_eq(roster.text + ROSTER_LENGTH_MAX - 1, "b and 1 more");
}
END_TEST

START_TEST(a_longer_item_and_all_later_ones_are_counted)
{
    struct roster roster = {0};

    roster_add(&roster, "a");
    roster_add(&roster, "%*s", (int)ROSTER_LENGTH_MAX - 2, "b");
    roster_add(&roster, "c");
    ck_assert_str_eq(roster.text, "a and 2 more");
}
END_TEST

START_TEST(a_first_item_is_cut_to_fit)
{
    struct roster roster = {0};

    roster_add(&roster, "%*s", (int)ROSTER_LENGTH_MAX + 1, "a");
    ck_assert_uint_eq(strlen(roster.text), ROSTER_LENGTH_MAX);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("roster");
    TCase *tcase = tcase_create("roster");

    tcase_add_test(tcase, an_item_that_ends_at_the_limit_is_listed);
    tcase_add_test(tcase, a_longer_item_and_all_later_ones_are_counted);
    tcase_add_test(tcase, a_first_item_is_cut_to_fit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
