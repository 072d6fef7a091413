/* Durations as text. */
#include "base/duration.h"

#include "tests/lib/test.h"

static uint32_t parse(const char *text)
{
    uint32_t seconds = 0;

    ck_assert_msg(duration_parse(text, &seconds), "%s", text);
    return seconds;
}

START_TEST(a_duration_has_one_unit_or_several)
{
    ck_assert_uint_eq(parse("30s"), 30);
    ck_assert_uint_eq(parse("10m"), 600);
    ck_assert_uint_eq(parse("12h"), 43200);
    ck_assert_uint_eq(parse("7d"), 604800);
    ck_assert_uint_eq(parse("1h30m"), 5400);
    ck_assert_uint_eq(parse("0s"), 0);
    ck_assert_uint_eq(parse("4294967295s"), UINT32_MAX);
}
END_TEST

START_TEST(anything_else_is_refused)
{
    static const char *const texts[] = {"",      "10",   "m",           "10 m",
                                        "-1s",   "1.5h", "10m5",        "10min",
                                        "1w",    "none", "4294967296s", "99999999999999999999999s",
                                        "49711d"};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        uint32_t seconds = 7;

        ck_assert_msg(!duration_parse(texts[i], &seconds), "%s", texts[i]);
        ck_assert_uint_eq(seconds, 7);
    }
}
END_TEST

START_TEST(the_text_of_a_duration_is_read_as_the_same)
{
    static const struct {
        uint32_t seconds;
        const char *text;
    } pairs[] = {{0, "0s"},     {59, "59s"},         {60, "1m"},   {90, "1m30s"},
                 {86400, "1d"}, {90061, "1d1h1m1s"}, {3600, "1h"}, {604800, "7d"}};
    char text[DURATION_TEXT_ROOM];

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        duration_text(pairs[i].seconds, text);
        ck_assert_str_eq(text, pairs[i].text);
        ck_assert_uint_eq(parse(text), pairs[i].seconds);
    }
    duration_text(UINT64_MAX, text); /* it has room */
    ck_assert_str_eq(text, "213503982334601d7h15s");
}
END_TEST

START_TEST(words_spell_each_unit_out)
{
    char text[DURATION_WORDS_ROOM];

    ck_assert_str_eq(duration_words(0, text), "0 seconds");
    ck_assert_str_eq(duration_words(360, text), "6 minutes");
    ck_assert_str_eq(duration_words(90061, text), "1 day 1 hour 1 minute 1 second");
    ck_assert_str_eq(duration_words(UINT64_MAX - 25216, text),
                     "213503982334600 days 23 hours 59 minutes 59 seconds");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("duration");
    TCase *tcase = tcase_create("duration");

    tcase_add_test(tcase, a_duration_has_one_unit_or_several);
    tcase_add_test(tcase, anything_else_is_refused);
    tcase_add_test(tcase, the_text_of_a_duration_is_read_as_the_same);
    tcase_add_test(tcase, words_spell_each_unit_out);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
