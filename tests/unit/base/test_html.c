/* Tests that no text in HTML is interpreted as markup. */
#include "base/html.h"

#include <stdlib.h>

#include "tests/lib/test.h"

static void is_written(const char *text, const char *wanted)
{
    char *written = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&written, &size);

    ck_assert_ptr_nonnull(out);
    html_text(out, text);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(written, wanted);
    free(written);
}

START_TEST(markup_becomes_text)
{
    is_written("<a href=\"x\">'&'", "&lt;a href=&quot;x&quot;&gt;&#39;&amp;&#39;");
    is_written("", "");
}
END_TEST

START_TEST(control_characters_are_not_written)
{
    is_written("a\n\x1f\x7f b", "a??? b");
}
END_TEST

START_TEST(other_languages_stay)
{
    is_written("Zürich 東京", "Zürich 東京");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("html");
    TCase *tcase = tcase_create("html");

    tcase_add_test(tcase, markup_becomes_text);
    tcase_add_test(tcase, control_characters_are_not_written);
    tcase_add_test(tcase, other_languages_stay);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
