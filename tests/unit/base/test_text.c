/* Tests that a text never leaves its room. */
#include "base/text.h"

#include "tests/lib/test.h"

__attribute__((format(printf, 2, 3))) static void write_message(char text[4], const char *format,
                                                                ...)
{
    TEXT_FORMAT(text, 4, format);
}

START_TEST(append_fills_the_room_and_then_cuts)
{
    char text[6] = "ab";

    ck_assert(text_append(text, sizeof text, "%d", 123));
    ck_assert(!text_append(text, sizeof text, "x"));
    ck_assert_str_eq(text, "ab123");
    text[2] = '\0';
    ck_assert(!text_append(text, sizeof text, "%d", 4567));
    ck_assert_str_eq(text, "ab456");
    write_message(text, "%s", "four");
    ck_assert_str_eq(text, "fou");
}
END_TEST

START_TEST(join_separates_items_and_cuts_the_last)
{
    char text[7] = "";

    ck_assert(text_join(text, sizeof text, ", ", "a"));
    ck_assert(text_join(text, sizeof text, ", ", "%s", "b"));
    ck_assert(!text_join(text, sizeof text, ", ", "c"));
    ck_assert_str_eq(text, "a, b, ");
}
END_TEST

START_TEST(a_part_that_does_not_fit_ends_the_text_with_its_mark)
{
    char base[8];
    struct text text = text_begin(base, sizeof base, "...");

    text_put(&text, "abc", 2);
    text_add(&text, "%d", 12);
    ck_assert(!text.cut);
    ck_assert_str_eq(base, "ab12");
    text_put(&text, "x", 1);
    ck_assert_str_eq(base, "ab12...");

    text = text_begin(base, sizeof base, "");
    text_add(&text, "abc");
    text_add(&text, "%d", 12345);
    text_add(&text, "d");
    text_put(&text, "e", 1);
    ck_assert(text.cut);
    ck_assert_uint_eq(text.length, 3);
    ck_assert_str_eq(base, "abc");
}
END_TEST

START_TEST(time_is_empty_without_room_or_beyond_the_calendar)
{
    char text[11];

    ck_assert_str_eq(text_time(86400, "%Y-%m-%d", text, sizeof text), "1970-01-02");
    ck_assert_str_eq(text_time(86400, "%Y-%m-%d", text, sizeof text - 1), "");
    ck_assert_str_eq(text_time(INT64_MAX, "%d", text, sizeof text), "");
}
END_TEST

START_TEST(a_name_has_other_characters_only_inside)
{
    ck_assert(text_is_name("a-Z9", 4, "-"));
    ck_assert(!text_is_name("a-Z9", 3, "-"));
    ck_assert(!text_is_name("", 4, "-"));
    ck_assert(!text_is_name("-a", 4, "-"));
    ck_assert(!text_is_name("a-", 4, "-"));
    ck_assert(!text_is_name("a.b", 4, "-"));
    ck_assert(!text_is_name("aüb", 4, "-"));
    ck_assert(!text_is_alnum(0, "-"));
}
END_TEST

START_TEST(make_printable_keeps_only_ascii)
{
    char text[] = " ~\x1f\x7f\xc3";

    text_make_printable(text);
    ck_assert_str_eq(text, " ~???");
}
END_TEST

START_TEST(comparisons_stay_within_the_bytes)
{
    const struct bytes bytes = {(const uint8_t *)"abcd", 3};

    ck_assert(text_equals(bytes, "abc") && !text_equals(bytes, "ab"));
    ck_assert(text_begins(bytes, "abc") && !text_begins(bytes, "abcd"));
    ck_assert(text_contains(bytes, "bc") && !text_contains(bytes, "cd"));
    ck_assert(text_equals(text_bytes(NULL), "") && !text_contains(text_bytes(NULL), "a"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("text");
    TCase *tcase = tcase_create("text");

    tcase_add_test(tcase, append_fills_the_room_and_then_cuts);
    tcase_add_test(tcase, join_separates_items_and_cuts_the_last);
    tcase_add_test(tcase, a_part_that_does_not_fit_ends_the_text_with_its_mark);
    tcase_add_test(tcase, time_is_empty_without_room_or_beyond_the_calendar);
    tcase_add_test(tcase, a_name_has_other_characters_only_inside);
    tcase_add_test(tcase, make_printable_keeps_only_ascii);
    tcase_add_test(tcase, comparisons_stay_within_the_bytes);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
