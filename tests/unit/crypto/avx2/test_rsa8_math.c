/* Tests the arithmetic of the AVX2 kernel. All sizes of keys share its products, so this file tests
 * the products of all sizes. */
#define RSA8_BITS 4096
#include "crypto/avx2/rsa8_math.h"
#include "tests/unit/fixture/rsa8_math_cases.h"

START_TEST(products_for_smaller_keys_are_openssls)
{
    static const int sizes[] = {1024, 1536, 3072};

    check_products(HALF * sizes[_i] / (RSA8_BITS / 2), sizes[_i]);
}
END_TEST

/* Real numbers seldom fill a column. Here all digits of the factors and of the modulus are ones,
 * and R - 2 is added to the product, so that all digits of the reduction's factor are also ones. */
static void check_full_columns(int count)
{
    vector ones[WHOLE], columns[2 * WHOLE], result[WHOLE];
    const vector inverse = all(1);

    for (int i = 0; i < count; i++) {
        ones[i] = all(DIGIT_MASK);
    }
    for (int squares = 0; squares < 2; squares++) {
        if (squares == 0) {
            products_multiply(columns, ones, ones, count);
        } else {
            products_square(columns, ones, count);
        }
        /* (R - 1)^2 + (R - 2) + (R - 1)^2 = (2R - 3) * R, and the result has no room for R. */
        for (int i = 0; i < count; i++) {
            columns[i] = add(columns[i], all(DIGIT_MASK - (i == 0)));
        }
        products_reduce(result, columns, ones, &inverse, count);
        for (int i = 0; i < count; i++) {
            ck_assert_uint_eq(zero_lanes(result[i] ^ all(DIGIT_MASK - (i == 0 ? 2 : 0))), 0xF);
        }
    }
}

START_TEST(the_largest_digits_overflow_no_column)
{
    for (int count = 6 * BLOCK; count <= WHOLE; count += BLOCK) {
        check_full_columns(count);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite;
    TCase *tcase;

    if (!__builtin_cpu_supports("avx2")) {
        return skip_cases("AVX2");
    }
    suite = make_suite(FEW_ROUNDS);
    tcase = tcase_create("sizes");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, products_for_smaller_keys_are_openssls, 0, 3);
    tcase_add_test(tcase, the_largest_digits_overflow_no_column);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
