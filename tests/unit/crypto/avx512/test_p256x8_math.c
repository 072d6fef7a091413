/* Tests the arithmetic of p256x8_math.h against OpenSSL's, with random numbers and edge cases.
 * QH_SEED repeats a run. Frequent steps use QH_ASSERT, because each check of Check is a system
 * call. */
#include "crypto/avx512/p256x8_math.h"

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/obj_mac.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "tests/lib/test.h"

#define ROUNDS 2000u

static uint64_t state;
static BN_CTX *ctx;
static BIGNUM *p, *n, *r; /* the moduli, and R */

/* splitmix64 */
static uint64_t next_random(void)
{
    uint64_t value = state += 0x9e3779b97f4a7c15u;

    value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9u;
    value = (value ^ (value >> 27)) * 0x94d049bb133111ebu;
    return value ^ (value >> 31);
}

static BIGNUM *number_of(const struct constant *constant)
{
    BIGNUM *number = BN_new();

    for (int i = DIGITS - 1; i >= 0; i--) {
        QH_ASSERT(BN_lshift(number, number, RSA8_DIGIT_BITS) == 1);
        QH_ASSERT(BN_add_word(number, constant->digits[i]) == 1);
    }
    return number;
}

static void setup(void)
{
    const char *seed = getenv("QH_SEED");

    state = seed != NULL ? strtoull(seed, NULL, 0) : (uint64_t)time(NULL);
    (void)printf("QH_SEED=%llu\n", (unsigned long long)state);
    ctx = BN_CTX_new();
    p = number_of(&p256_p);
    n = number_of(&p256_n);
    r = BN_new();
    QH_ASSERT(BN_set_bit(r, RSA8_DIGIT_BITS * DIGITS) == 1);
    ck_assert_int_eq(p256x8_begin(), QH_OK);
}

static void teardown(void)
{
    BN_free(p);
    BN_free(n);
    BN_free(r);
    BN_CTX_free(ctx);
}

/* Chooses a number below @times the modulus: an edge case or a random number. */
static void choose(BIGNUM *number, const BIGNUM *modulus, BN_ULONG times)
{
    uint64_t words[5];

    switch (next_random() % 8) {
    case 0:
        BN_zero(number);
        return;
    case 1:
        QH_ASSERT(BN_one(number) == 1);
        return;
    case 2:
        QH_ASSERT(BN_copy(number, modulus) != NULL);
        return;
    case 3:
        QH_ASSERT(BN_sub(number, modulus, BN_value_one()) == 1);
        return;
    case 4:
        QH_ASSERT(BN_copy(number, modulus) != NULL);
        QH_ASSERT(BN_mul_word(number, times) == 1);
        QH_ASSERT(BN_sub_word(number, 1) == 1);
        return;
    default:
        break;
    }
    for (int i = 0; i < 5; i++) {
        words[i] = next_random();
    }
    QH_ASSERT(BN_bin2bn((const uint8_t *)words, sizeof words, number) != NULL);
    QH_ASSERT(BN_nnmod(number, number, modulus, ctx) == 1);
    for (BN_ULONG i = next_random() % times; i > 0; i--) {
        QH_ASSERT(BN_add(number, number, modulus) == 1);
    }
}

static void put(struct number *vectors, int lane, const BIGNUM *number)
{
    uint64_t digits[DIGITS], lanes[LANES];

    ck_assert(rsa8_number_of(number, digits, DIGITS));
    for (int i = 0; i < DIGITS; i++) {
        _mm512_storeu_si512(lanes, vectors->digits[i]);
        lanes[lane] = digits[i];
        vectors->digits[i] = _mm512_loadu_si512(lanes);
    }
}

static void get(BIGNUM *number, const struct number *vectors, int lane)
{
    struct constant constant;
    BIGNUM *value;

    for (int i = 0; i < DIGITS; i++) {
        uint64_t lanes[LANES];

        _mm512_storeu_si512(lanes, vectors->digits[i]);
        constant.digits[i] = lanes[lane];
        QH_ASSERT(lanes[lane] <= RSA8_DIGIT_MASK);
    }
    value = number_of(&constant);
    QH_ASSERT(BN_copy(number, value) != NULL);
    BN_free(value);
}

/* Checks that the lane equals @expected modulo @modulus, and is below twice the modulus. A positive
 * @more raises that limit by 2^@more. */
static void check(const struct number *vectors, int lane, const BIGNUM *expected,
                  const BIGNUM *modulus, int more)
{
    BIGNUM *actual = BN_new(), *limit = BN_new(), *rest = BN_new();

    get(actual, vectors, lane);
    QH_ASSERT(BN_lshift1(limit, modulus) == 1);
    if (more > 0) {
        QH_ASSERT(BN_set_bit(rest, more) == 1);
        QH_ASSERT(BN_add(limit, limit, rest) == 1);
    }
    ck_assert_int_lt(BN_cmp(actual, limit), 0);
    QH_ASSERT(BN_nnmod(actual, actual, modulus, ctx) == 1);
    QH_ASSERT(BN_nnmod(rest, expected, modulus, ctx) == 1);
    ck_assert_int_eq(BN_cmp(actual, rest), 0);
    BN_free(actual);
    BN_free(limit);
    BN_free(rest);
}

/* ---- cases ---- */

START_TEST(products_are_openssls)
{
    const BIGNUM *modulus = _i == 0 ? p : n;
    struct number left = {{zero()}}, right = left, product, square_;
    BIGNUM *lefts[LANES], *rights[LANES], *inverse = BN_new(), *expected = BN_new();

    QH_ASSERT(BN_mod_inverse(inverse, r, modulus, ctx) != NULL);
    for (int lane = 0; lane < LANES; lane++) {
        lefts[lane] = BN_new();
        rights[lane] = BN_new();
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (int lane = 0; lane < LANES; lane++) {
            choose(lefts[lane], modulus, 4);
            choose(rights[lane], modulus, 4);
            put(&left, lane, lefts[lane]);
            put(&right, lane, rights[lane]);
        }
        if (_i == 0) {
            multiply_p(&product, &left, &right);
            square_p(&square_, &left);
        } else {
            multiply_n(&product, &left, &right);
            square_n(&square_, &left);
        }
        for (int lane = 0; lane < LANES; lane++) {
            BN_mod_mul(expected, lefts[lane], rights[lane], modulus, ctx);
            BN_mod_mul(expected, expected, inverse, modulus, ctx);
            check(&product, lane, expected, modulus, 0);
            BN_mod_sqr(expected, lefts[lane], modulus, ctx);
            BN_mod_mul(expected, expected, inverse, modulus, ctx);
            check(&square_, lane, expected, modulus, 0);
        }
    }
    for (int lane = 0; lane < LANES; lane++) {
        BN_free(lefts[lane]);
        BN_free(rights[lane]);
    }
    BN_free(inverse);
    BN_free(expected);
}
END_TEST

/* left - right - right - right is between -6p and 2p. */
START_TEST(differences_are_openssls)
{
    struct number left = {{zero()}}, right = left, difference, sum;
    BIGNUM *lefts[LANES], *rights[LANES], *expected = BN_new();

    for (int lane = 0; lane < LANES; lane++) {
        lefts[lane] = BN_new();
        rights[lane] = BN_new();
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (int lane = 0; lane < LANES; lane++) {
            choose(lefts[lane], p, 2);
            choose(rights[lane], p, 2);
            put(&left, lane, lefts[lane]);
            put(&right, lane, rights[lane]);
        }
        subtract_p(&difference, &left, &right);
        for (int i = 0; i < DIGITS; i++) {
            __m512i twice = add(right.digits[i], right.digits[i]);

            sum.digits[i] =
                _mm512_sub_epi64(_mm512_sub_epi64(left.digits[i], right.digits[i]), twice);
        }
        settle(&sum);
        for (int lane = 0; lane < LANES; lane++) {
            QH_ASSERT(BN_sub(expected, lefts[lane], rights[lane]) == 1);
            check(&difference, lane, expected, p, 256 - 27);
            QH_ASSERT(BN_sub(expected, expected, rights[lane]) == 1);
            QH_ASSERT(BN_sub(expected, expected, rights[lane]) == 1);
            check(&sum, lane, expected, p, 256 - 27);
        }
    }
    for (int lane = 0; lane < LANES; lane++) {
        BN_free(lefts[lane]);
        BN_free(rights[lane]);
    }
    BN_free(expected);
}
END_TEST

/* A number in Montgomery form times its inverse is R. Zero has no inverse, and gives zero. */
START_TEST(inverses_are_inverses)
{
    struct number field = {{zero()}}, scalar = field, fields, scalars;
    BIGNUM *number = BN_new(), *value = BN_new();

    for (unsigned round = 0; round < ROUNDS / 20; round++) {
        for (int lane = 0; lane < LANES; lane++) {
            choose(number, p, 2);
            put(&field, lane, number);
            choose(number, n, 2);
            put(&scalar, lane, number);
        }
        fields = field;
        scalars = scalar;
        invert_both(&fields, &scalars);
        multiply_p(&fields, &fields, &field);
        multiply_n(&scalars, &scalars, &scalar);
        for (int lane = 0; lane < LANES; lane++) {
            get(number, &field, lane);
            QH_ASSERT(BN_nnmod(value, number, p, ctx) == 1);
            check(&fields, lane, BN_is_zero(value) ? value : r, p, 0);
            get(number, &scalar, lane);
            QH_ASSERT(BN_nnmod(value, number, n, ctx) == 1);
            check(&scalars, lane, BN_is_zero(value) ? value : r, n, 0);
        }
    }
    BN_free(number);
    BN_free(value);
}
END_TEST

/* x = point.x / point.z^2. The opposite point has the same x. */
START_TEST(multiples_of_the_generator_are_openssls)
{
    EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    EC_POINT *expected = EC_POINT_new(group);
    struct number scalar = {{zero()}}, power;
    BIGNUM *scalars[LANES], *x = BN_new();
    struct point point;

    for (unsigned round = 0; round < ROUNDS / 20; round++) {
        int places = 1 << round % 4;

        for (int lane = 0; lane < LANES; lane++) {
            scalars[lane] = lane < places ? BN_new() : BN_dup(scalars[lane % places]);
            while (BN_is_zero(scalars[lane]) || BN_cmp(scalars[lane], n) >= 0) {
                choose(scalars[lane], n, 1);
            }
            put(&scalar, lane, scalars[lane]);
        }
        multiply_generator(&point, &scalar, places);
        square_p(&power, &point.z);
        for (int lane = 0; lane < LANES; lane++) {
            BIGNUM *left = BN_new(), *right = BN_new();

            ck_assert_int_eq(EC_POINT_mul(group, expected, scalars[lane], NULL, NULL, ctx), 1);
            ck_assert_int_eq(EC_POINT_get_affine_coordinates(group, expected, x, NULL, ctx), 1);
            get(left, &point.x, lane);
            QH_ASSERT(BN_mod_mul(left, left, BN_value_one(), p, ctx) == 1);
            get(right, &power, lane);
            ck_assert(!BN_is_zero(right));
            QH_ASSERT(BN_mod_mul(right, right, x, p, ctx) == 1);
            ck_assert_int_eq(BN_cmp(left, right), 0);
            BN_free(left);
            BN_free(right);
            BN_free(scalars[lane]);
        }
    }
    BN_free(x);
    EC_POINT_free(expected);
    EC_GROUP_free(group);
}
END_TEST

/* The test checks registers that the compiler does not use here. */
START_TEST(registers_are_wiped)
{
    static uint64_t lanes[2][LANES];

    __asm__ volatile("vpternlogq $255, %%zmm21, %%zmm21, %%zmm21" ::: "xmm21");
    __asm__ volatile("vmovdqu64 %%zmm21, %0" : "=m"(lanes[0]));
    wipe_registers();
    __asm__ volatile("vmovdqu64 %%zmm21, %0" : "=m"(lanes[1]));
    for (int i = 0; i < LANES; i++) {
        ck_assert_uint_eq(lanes[0][i], UINT64_MAX);
        ck_assert_uint_eq(lanes[1][i], 0);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite;
    TCase *tcase;

    if (!p256x8_available()) {
        (void)puts("skipped: the processor has no AVX-512 IFMA, or the build is not optimised");
        return TEST_SKIPPED;
    }
    suite = suite_create("p256x8_math");
    tcase = tcase_create("p256x8_math");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, products_are_openssls, 0, 2);
    tcase_add_test(tcase, differences_are_openssls);
    tcase_add_test(tcase, inverses_are_inverses);
    tcase_add_test(tcase, multiples_of_the_generator_are_openssls);
    tcase_add_test(tcase, registers_are_wiped);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
