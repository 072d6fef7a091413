/* Tests the arithmetic of rsa8_math.h against OpenSSL's, with random numbers and edge cases. One
 * file for each key size includes this. QH_SEED repeats a run. Frequent steps use QH_ASSERT,
 * because each check of Check is a system call. */
#include "crypto/avx512/rsa8_math.h"

#include <openssl/bn.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "crypto/avx512/rsa8.h"
#include "tests/lib/test.h"

#define ROUNDS 300u
#define EDGES 7u /* rounds that use each edge in each lane */

static uint64_t state;
static BN_CTX *ctx;

/* splitmix64 */
static uint64_t next_random(void)
{
    uint64_t value = state += 0x9e3779b97f4a7c15u;

    value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9u;
    value = (value ^ (value >> 27)) * 0x94d049bb133111ebu;
    return value ^ (value >> 31);
}

static void setup(void)
{
    const char *seed = getenv("QH_SEED");

    state = seed != NULL ? strtoull(seed, NULL, 0) : (uint64_t)time(NULL);
    (void)printf("QH_SEED=%llu\n", (unsigned long long)state);
    ctx = BN_CTX_new();
    ck_assert_ptr_nonnull(ctx);
}

static void teardown(void)
{
    BN_CTX_free(ctx);
}

static void fill(BIGNUM *number, int bits)
{
    uint64_t words[RSA8_WORDS_MAX + 1];

    for (unsigned i = 0; i <= RSA8_WORDS_MAX; i++) {
        words[i] = next_random();
    }
    QH_ASSERT(BN_bin2bn((const uint8_t *)words, (bits + 7) / 8, number) != NULL);
    if (BN_num_bits(number) > bits) {
        QH_ASSERT(BN_mask_bits(number, bits) == 1);
    }
}

static void put(__m512i *vectors, int lane, const BIGNUM *number, int count)
{
    uint64_t digits[WHOLE], lanes[LANES];

    ck_assert(rsa8_number_of(number, digits, (unsigned)count));
    for (int i = 0; i < count; i++) {
        _mm512_storeu_si512(lanes, vectors[i]);
        lanes[lane] = digits[i];
        vectors[i] = _mm512_loadu_si512(lanes);
    }
}

static void get(BIGNUM *number, const __m512i *vectors, int lane, int count)
{
    uint64_t lanes[LANES];

    BN_zero(number);
    for (int i = count - 1; i >= 0; i--) {
        _mm512_storeu_si512(lanes, vectors[i]);
        QH_ASSERT(BN_lshift(number, number, RSA8_DIGIT_BITS) == 1);
        QH_ASSERT(BN_add_word(number, lanes[lane]) == 1);
    }
}

/* Eight moduli, as numbers and as vectors. */
struct field {
    int count, bits;
    BIGNUM *modulus[LANES], *r_inverse[LANES];
    struct moduli moduli;
};

static void put_modulus(struct field *field, int lane)
{
    BIGNUM *r = BN_new(), *digit = BN_new(), *value = BN_new();
    const BIGNUM *modulus = field->modulus[lane];

    BN_set_bit(r, (int)RSA8_DIGIT_BITS * field->count);
    BN_set_bit(digit, RSA8_DIGIT_BITS);
    QH_ASSERT(BN_mod_inverse(field->r_inverse[lane], r, modulus, ctx) != NULL);
    put(field->moduli.value, lane, modulus, field->count);
    QH_ASSERT(BN_mod_sqr(value, r, modulus, ctx) == 1);
    put(field->moduli.square, lane, value, field->count);
    QH_ASSERT(BN_mod_inverse(value, modulus, digit, ctx) != NULL);
    QH_ASSERT(BN_sub(value, digit, value) == 1);
    put(&field->moduli.inverse, lane, value, 1);
    BN_free(r);
    BN_free(digit);
    BN_free(value);
}

/* The largest and the smallest odd numbers of that many bits, or random ones. */
static void choose_moduli(struct field *field, unsigned round)
{
    for (int lane = 0; lane < LANES; lane++) {
        BIGNUM *modulus = field->modulus[lane];

        if (round == 1) {
            BN_zero(modulus);
            BN_set_bit(modulus, field->bits);
            BN_sub_word(modulus, 1 + 2 * (BN_ULONG)lane);
        } else if (round == 2) {
            BN_zero(modulus);
            BN_set_bit(modulus, field->bits - 1);
            BN_add_word(modulus, 1 + 2 * (BN_ULONG)lane);
        } else {
            fill(modulus, field->bits);
            BN_set_bit(modulus, field->bits - 1);
            BN_set_bit(modulus, 0);
        }
        put_modulus(field, lane);
    }
}

static void open_field(struct field *field, int count)
{
    *field = (struct field){.count = count, .bits = count == HALF ? RSA8_BITS / 2 : RSA8_BITS};
    for (int lane = 0; lane < LANES; lane++) {
        field->modulus[lane] = BN_new();
        field->r_inverse[lane] = BN_new();
    }
    choose_moduli(field, 0);
}

static void close_field(struct field *field)
{
    for (int lane = 0; lane < LANES; lane++) {
        BN_free(field->modulus[lane]);
        BN_free(field->r_inverse[lane]);
    }
}

/* Factors may be up to four times the modulus. */
static void choose_factor(BIGNUM *factor, const BIGNUM *modulus, unsigned edge)
{
    BN_zero(factor);
    switch (edge) {
    case 0:
        break;
    case 1:
        BN_add_word(factor, 1);
        break;
    case 2:
        BN_sub(factor, modulus, BN_value_one());
        break;
    case 3:
        BN_copy(factor, modulus);
        break;
    case 4:
        BN_lshift1(factor, modulus);
        BN_sub_word(factor, 1);
        break;
    case 5:
        BN_lshift(factor, modulus, 2);
        BN_sub_word(factor, 1);
        break;
    default:
        fill(factor, BN_num_bits(modulus) + 1);
        break;
    }
}

/* result = left * right / R, and below twice the modulus. */
static void check_product(const struct field *field, const __m512i *result, int lane,
                          const BIGNUM *left, const BIGNUM *right)
{
    BIGNUM *expected = BN_new(), *actual = BN_new(), *limit = BN_new();
    const BIGNUM *modulus = field->modulus[lane];

    BN_mod_mul(expected, left, right, modulus, ctx);
    BN_mod_mul(expected, expected, field->r_inverse[lane], modulus, ctx);
    get(actual, result, lane, field->count);
    BN_lshift1(limit, modulus);
    ck_assert_int_lt(BN_ucmp(actual, limit), 0);
    BN_nnmod(actual, actual, modulus, ctx);
    ck_assert_int_eq(BN_cmp(actual, expected), 0);
    BN_free(expected);
    BN_free(actual);
    BN_free(limit);
}

static void check_products(int count)
{
    __m512i left[WHOLE], right[WHOLE], product[WHOLE], squared[WHOLE];
    BIGNUM *lefts[LANES], *rights[LANES];
    struct field field;

    memset(left, 0, sizeof left);
    memset(right, 0, sizeof right);
    open_field(&field, count);
    for (int lane = 0; lane < LANES; lane++) {
        lefts[lane] = BN_new();
        rights[lane] = BN_new();
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        if (round % (EDGES * EDGES) == 0) {
            choose_moduli(&field, round / (EDGES * EDGES));
        }
        for (unsigned lane = 0; lane < LANES; lane++) {
            choose_factor(lefts[lane], field.modulus[lane], (round + lane) % EDGES);
            choose_factor(rights[lane], field.modulus[lane], (round / EDGES + lane) % EDGES);
            put(left, (int)lane, lefts[lane], count);
            put(right, (int)lane, rights[lane], count);
        }
        montgomery_multiply(product, left, right, &field.moduli, count);
        montgomery_square(squared, left, &field.moduli, count);
        for (int lane = 0; lane < LANES; lane++) {
            check_product(&field, product, lane, lefts[lane], rights[lane]);
            check_product(&field, squared, lane, lefts[lane], lefts[lane]);
        }
    }
    for (int lane = 0; lane < LANES; lane++) {
        BN_free(lefts[lane]);
        BN_free(rights[lane]);
    }
    close_field(&field);
}

START_TEST(products_modulo_a_prime_are_openssls)
{
    check_products(HALF);
}
END_TEST

START_TEST(products_modulo_the_modulus_are_openssls)
{
    check_products(WHOLE);
}
END_TEST

/* 0, 1 and all ones in the first round, then random ones. */
static void choose_exponent(BIGNUM *exponent, unsigned round, unsigned lane)
{
    fill(exponent, RSA8_BITS / 2);
    if (round == 0 && lane < 2) {
        BN_set_word(exponent, lane);
    } else if (round == 0 && lane == 2) {
        BN_zero(exponent);
        BN_set_bit(exponent, RSA8_BITS / 2);
        BN_sub_word(exponent, 1);
    }
}

static void put_exponent(__m512i *vectors, int lane, const BIGNUM *exponent)
{
    uint64_t words[EXPONENT], lanes[LANES];

    ck_assert_int_gt(BN_bn2lebinpad(exponent, (uint8_t *)words, sizeof words), 0);
    for (int i = 0; i < EXPONENT; i++) {
        _mm512_storeu_si512(lanes, vectors[i]);
        lanes[lane] = words[i];
        vectors[i] = _mm512_loadu_si512(lanes);
    }
}

START_TEST(powers_are_openssls)
{
    __m512i base[WHOLE], exponent[EXPONENT], result[WHOLE];
    BIGNUM *bases[LANES], *exponents[LANES], *expected = BN_new(), *actual = BN_new();
    struct field field;

    memset(base, 0, sizeof base);
    memset(exponent, 0, sizeof exponent);
    open_field(&field, HALF);
    for (unsigned round = 0; round < 6; round++) {
        choose_moduli(&field, round);
        for (unsigned lane = 0; lane < LANES; lane++) {
            bases[lane] = BN_new();
            exponents[lane] = BN_new();
            choose_factor(bases[lane], field.modulus[lane], round == 3 ? lane % EDGES : EDGES);
            choose_exponent(exponents[lane], round, lane);
            put(base, (int)lane, bases[lane], HALF);
            put_exponent(exponent, (int)lane, exponents[lane]);
        }
        raise(result, base, exponent, &field.moduli);
        for (int lane = 0; lane < LANES; lane++) {
            BN_mod_mul(expected, bases[lane], field.r_inverse[lane], field.modulus[lane], ctx);
            BN_mod_exp(expected, expected, exponents[lane], field.modulus[lane], ctx);
            get(actual, result, lane, HALF);
            ck_assert_int_eq(BN_cmp(actual, expected), 0);
            BN_free(bases[lane]);
            BN_free(exponents[lane]);
        }
    }
    BN_free(expected);
    BN_free(actual);
    close_field(&field);
}
END_TEST

START_TEST(a_power_of_65537_is_one)
{
    __m512i base[WHOLE], result[WHOLE];
    BIGNUM *number = BN_new(), *expected = BN_new(), *actual = BN_new();
    struct field field;

    memset(base, 0, sizeof base);
    open_field(&field, WHOLE);
    fill(number, RSA8_BITS - 1);
    for (int lane = 0; lane < LANES; lane++) {
        put(base, lane, number, WHOLE);
    }
    montgomery_multiply(base, base, field.moduli.square, &field.moduli, WHOLE);
    raise_65537(result, base, &field.moduli);
    for (int lane = 0; lane < LANES; lane++) {
        BN_set_word(expected, 65537);
        BN_mod_exp(expected, number, expected, field.modulus[lane], ctx);
        get(actual, result, lane, WHOLE);
        BN_mod_mul(actual, actual, field.r_inverse[lane], field.modulus[lane], ctx);
        ck_assert_int_eq(BN_cmp(actual, expected), 0);
    }
    BN_free(number);
    BN_free(expected);
    BN_free(actual);
    close_field(&field);
}
END_TEST

static int run_cases(void)
{
    Suite *suite;
    TCase *tcase;

    if (!rsa8_available()) {
        (void)puts("skipped: the processor has no AVX-512 IFMA");
        return TEST_SKIPPED;
    }
    suite = suite_create("rsa8_math");
    tcase = tcase_create("rsa8_math");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, products_modulo_a_prime_are_openssls);
    tcase_add_test(tcase, products_modulo_the_modulus_are_openssls);
    tcase_add_test(tcase, powers_are_openssls);
    tcase_add_test(tcase, a_power_of_65537_is_one);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
