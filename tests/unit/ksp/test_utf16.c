/* Tests the conversion of names between UTF-16 and UTF-8, against the compiler's. */
#include "ksp/utf16.h"

#include <string.h>

#include "tests/lib/test.h"

#define SAMPLE "a\u00a0\u07ff\u0800\ud7ff\ue000\uffff\U00010000\U0010ffff"

static bool narrows(const uint16_t *units, size_t size)
{
    char text[64];

    return utf16_to_utf8((struct bytes){(const uint8_t *)units, size}, text, sizeof text);
}

static bool widens(const char *text, uint16_t *ret_units, size_t room)
{
    return utf16_from_utf8((struct bytes){(const uint8_t *)text, strlen(text)}, ret_units, room);
}

START_TEST(characters_of_every_size_convert_if_they_fit)
{
    static const uint16_t wide[] = u"" SAMPLE;
    uint16_t units[sizeof wide / 2];
    char text[sizeof SAMPLE];

    ck_assert(!utf16_to_utf8(utf16_span(wide, 100), text, sizeof text - 1));
    ck_assert(utf16_to_utf8(utf16_span(wide, 100), text, sizeof text));
    ck_assert_str_eq(text, SAMPLE);
    ck_assert(!widens(SAMPLE, units, sizeof wide / 2 - 1));
    ck_assert(widens(SAMPLE, units, sizeof wide / 2));
    ck_assert_mem_eq(units, wide, sizeof wide);
}
END_TEST

START_TEST(text_ends_with_its_terminator_or_its_size)
{
    char text[8];

    ck_assert(utf16_to_utf8((struct bytes){(const uint8_t *)u"ab\0c", 8}, text, sizeof text));
    ck_assert_str_eq(text, "ab");
    ck_assert(utf16_to_utf8((struct bytes){(const uint8_t *)u"ab", 2}, text, sizeof text));
    ck_assert_str_eq(text, "a");
    ck_assert_uint_eq(utf16_span(u"abcdef", 3).size, 8);
}
END_TEST

START_TEST(malformed_text_is_refused)
{
    uint16_t units[8];

    ck_assert(!narrows(u"ab", 3));
    ck_assert(!narrows(u"\xd800", 2));
    ck_assert(!narrows(u"\xd800x", 4));
    ck_assert(!narrows(u"\xdc00\xdc00", 4));
    ck_assert(!narrows(u"\xd800\xe000", 4));
    ck_assert(!widens("\xc3", units, 8));
    ck_assert(!widens("\xed\xa0\x80", units, 8));
    ck_assert(!widens("a\tb", units, 8));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("utf16");
    TCase *tcase = tcase_create("utf16");

    tcase_add_test(tcase, characters_of_every_size_convert_if_they_fit);
    tcase_add_test(tcase, text_ends_with_its_terminator_or_its_size);
    tcase_add_test(tcase, malformed_text_is_refused);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
