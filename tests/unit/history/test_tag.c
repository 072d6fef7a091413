/* Tests the names of keys, values, PINs and clients. */
#include "history/tag.h"

#include <string.h>

#include "tests/lib/test.h"

START_TEST(the_text_of_a_tag_is_read_as_the_same)
{
    static const struct tag tags[] = {{1, 0}, {0xc3a1f09b7d5e24, 17}, {UINT64_MAX, UINT64_MAX}};
    char text[TAG_TEXT_ROOM];

    for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++) {
        struct tag tag = {0};

        tag_text(tags[i], text);
        ck_assert(tag_parse(text, strlen(text), &tag));
        ck_assert(tag_equal(tag, tags[i]));
    }
    tag_text(tags[1], text);
    ck_assert_str_eq(text, "00c3a1f09b7d5e24-17");
}
END_TEST

START_TEST(anything_else_is_refused)
{
    static const char *const texts[] = {"",
                                        "00c3a1f09b7d5e24",
                                        "00c3a1f09b7d5e24-",
                                        "00c3a1f09b7d5e24-01",
                                        "00c3a1f09b7d5e24-1x",
                                        "00C3a1f09b7d5e24-1",
                                        "0c3a1f09b7d5e24-1",
                                        "00c3a1f09b7d5e24-18446744073709551616",
                                        "00c3a1f09b7d5e24-99999999999999999999",
                                        "00c3a1f09b7d5e24-000000000000000000001"};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct tag tag = {7, 7};

        ck_assert_msg(!tag_parse(texts[i], strlen(texts[i]), &tag), "%s", texts[i]);
        ck_assert(tag.run == 7 && tag.number == 7);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("history_tag");
    TCase *tcase = tcase_create("tag");

    tcase_add_test(tcase, the_text_of_a_tag_is_read_as_the_same);
    tcase_add_test(tcase, anything_else_is_refused);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
