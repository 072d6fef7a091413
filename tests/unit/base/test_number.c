/* Tests the limits of decimal numbers, and the order of bytes. */
#include "base/number.h"

#include "base/text.h"
#include "tests/lib/test.h"

START_TEST(parse_accepts_only_digits_within_the_range)
{
    static const char *const bad[] = {"",   "1",  "10", "+2",         "-2",
                                      " 2", "2 ", "2x", "4294967298", "18446744073709551618"};
    unsigned number = 0;

    ck_assert(number_parse("2", 2, 9, &number) && number == 2);
    ck_assert(number_parse("009", 2, 9, &number) && number == 9);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        ck_assert_msg(!number_parse(bad[i], 2, 9, &number) && number == 9, "%s", bad[i]);
    }
}
END_TEST

START_TEST(scan_returns_the_rest)
{
    unsigned number = 0;
    const char *rest = number_scan("4294967295s", UINT32_MAX, &number);

    ck_assert_pstr_eq(rest, "s");
    ck_assert_uint_eq(number, UINT32_MAX);
    ck_assert_ptr_null(number_scan("4294967296s", UINT32_MAX, &number));
    ck_assert_ptr_null(number_scan("s", UINT32_MAX, &number));
}
END_TEST

START_TEST(take_refuses_an_overflow_and_stays_within_the_bytes)
{
    struct bytes text = text_bytes("18446744073709551615 ");
    uint64_t number = 0;

    ck_assert(number_take(&text, UINT64_MAX, &number) && number == UINT64_MAX && text.size == 1);
    text = text_bytes("18446744073709551616");
    ck_assert(!number_take(&text, UINT64_MAX, &number) && text.size == 20);
    text.size = 2;
    ck_assert(number_take(&text, UINT64_MAX, &number) && number == 18 && text.size == 0);
}
END_TEST

START_TEST(big_numbers_begin_with_the_most_significant_byte)
{
    uint8_t bytes[8];

    number_put_big(bytes, 8, 0x8102030405060708u);
    ck_assert_mem_eq(bytes, "\x81\2\3\4\5\6\7\10", 8);
    ck_assert_uint_eq(number_get_big(bytes, 8), 0x8102030405060708u);
    ck_assert_uint_eq(number_get_big(bytes + 1, 2), 0x0203);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("number");
    TCase *tcase = tcase_create("number");

    tcase_add_test(tcase, parse_accepts_only_digits_within_the_range);
    tcase_add_test(tcase, scan_returns_the_rest);
    tcase_add_test(tcase, take_refuses_an_overflow_and_stays_within_the_bytes);
    tcase_add_test(tcase, big_numbers_begin_with_the_most_significant_byte);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
