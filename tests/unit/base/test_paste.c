/* Tests that pasted text is read in each encoding, and that ids and Base64 are never misread. */
#include "base/paste.h"

#include <iconv.h>
#include <string.h>

#include "tests/lib/test.h"

static uint8_t saved[512];
static size_t saved_size;

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){(const uint8_t *)text, strlen(text)};
}

/* Append UTF-8 text to the file, in @encoding. */
static void append(const char *encoding, const char *text)
{
    iconv_t converter = iconv_open(encoding, "UTF-8");
    char copy[128], *from = copy, *to = (char *)saved + saved_size;
    size_t left = strlen(text), room = sizeof saved - saved_size;

    memcpy(copy, text, left);
    ck_assert_uint_eq(iconv(converter, &from, &left, &to, &room), 0);
    saved_size = sizeof saved - room;
    ck_assert_int_eq(iconv_close(converter), 0);
}

static void decodes_to(const char *wanted)
{
    char plain[sizeof saved + 1] = "";

    (void)paste_decode((struct bytes){saved, saved_size}, (uint8_t *)plain);
    ck_assert_str_eq(plain, wanted);
    saved_size = 0;
}

START_TEST(every_encoding_gives_the_same_ascii)
{
    static const char *const encodings[] = {"UTF-8", "UTF-16LE", "UTF-16BE"};

    for (size_t i = 0; i < 2 * sizeof encodings / sizeof encodings[0]; i++) {
        append(encodings[i / 2], i % 2 == 0 ? "\ufeff" : "");
        append(encodings[i / 2], "a\u00a0b\u202fc\u3000d\u2013e\u200bf\u00ad\u2060g\r\n"
                                 "\u201c\uff21\uff11\u201d \u00e9\u0416");
        decodes_to("a b c d-efg\r\n\"A1\" ??");
    }
    append("WINDOWS-1252", "a\u00a0b\u2013\u2018c\u2019 \u00e9d\u00e9");
    decodes_to("a b-'c' ?d?");
}
END_TEST

START_TEST(concatenated_files_may_have_different_encodings)
{
    append("UTF-8", "odd\r\n");
    append("UTF-16LE", "\ufeffone\n");
    append("UTF-8", "two.\n");
    append("UTF-16BE", "\ufeffthree\n");
    append("UTF-16LE", "\ufefffour\n");
    decodes_to("odd\r\none\ntwo.\nthree\nfour\n");
}
END_TEST

START_TEST(ideographs_do_not_shift_the_utf16_after_them)
{
    append("UTF-16LE", "\ufeff\u5341\u4e00 key\u2013a");
    decodes_to("AS? key-a");
}
END_TEST

START_TEST(ids_are_read_as_tools_print_them)
{
    static const char *const all[] = {
        "01a0ff",           "01A0FF\n",     "01:a0:ff",           "0x01a0ff",
        "0x01, 0xa0, 0xFF", "  01a\n  0ff", "\ufeff01\u00a0a0ff", "\u201c01a0ff\u201d",
        "`01a0\u200bff`",
    };
    uint8_t id[3];

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        memset(id, 7, sizeof id);
        ck_assert_msg(paste_id(all[i], id, sizeof id) == 3, "%s", all[i]);
        ck_assert_mem_eq(id, "\x01\xa0\xff", 3);
    }
    ck_assert_uint_eq(paste_id("00", id, sizeof id), 1);
    ck_assert_uint_eq(paste_hex(bytes_of("abc"), id, sizeof id), 3);
}
END_TEST

START_TEST(other_text_is_no_id)
{
    static const char *const all[] = {"",   " ",    "0x",    "abc",      "1:2",      "0x1, 0x2",
                                      "0g", "a0x1", "a0-ff", "01a0ff00", "a0\u00e9", "a0\xe9"};
    uint8_t id[3];

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        ck_assert_msg(paste_id(all[i], id, sizeof id) == 0, "%s", all[i]);
    }
}
END_TEST

START_TEST(base64_is_read_in_both_alphabets)
{
    static const char *const right[] = {"+/8AAQ==", "-_8AAQ", "\ufeff> +/8\r\n>\u00a0AAQ=\n> =\n"};
    static const char *const wrong[] = {"", "\n", "==", "+/8AA", "+/8=AAQ=", "+/8*AAQ", "+/8AAR"};
    struct secret *decoded = NULL;

    ck_assert_int_eq(secret_setup(), QH_OK);
    for (size_t i = 0; i < sizeof right / sizeof right[0]; i++) {
        ck_assert_int_eq(paste_base64(bytes_of(right[i]), &decoded), QH_OK);
        ck_assert_uint_eq(secret_size(decoded), 4);
        ck_assert_mem_eq(secret_view(decoded), "\xfb\xff\x00\x01", 4);
        secret_free(decoded);
    }
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ck_assert_msg(paste_base64(bytes_of(wrong[i]), &decoded) == QH_EMALFORMED, "%s", wrong[i]);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("paste");
    TCase *tcase = tcase_create("paste");

    tcase_add_test(tcase, every_encoding_gives_the_same_ascii);
    tcase_add_test(tcase, concatenated_files_may_have_different_encodings);
    tcase_add_test(tcase, ideographs_do_not_shift_the_utf16_after_them);
    tcase_add_test(tcase, ids_are_read_as_tools_print_them);
    tcase_add_test(tcase, other_text_is_no_id);
    tcase_add_test(tcase, base64_is_read_in_both_alphabets);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
