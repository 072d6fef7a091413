/* Arithmetic for ECDSA on P-256, for eight signatures at once (lanes.h): numbers modulo the prime p
 * of the curve and modulo the order n of its generator, points, and multiples of the generator.
 *
 * Products are Montgomery's, with R = 2^260, which is 16 times as large as p and n. So factors may
 * be up to four times the modulus, and a result is below twice the modulus. "Plain" numbers are
 * those without the factor R. */
#ifndef QH_CRYPTO_AVX512_P256X8_MATH_H
#define QH_CRYPTO_AVX512_P256X8_MATH_H

#include <stdbool.h>
#include <stdint.h>

#include "crypto/avx512/lanes.h"
#include "crypto/avx512/p256x8_private.h"

#define DIGITS P256X8_DIGITS
#define COLUMNS (2 * DIGITS)

/* Functions that need much stack are not inlined, so that they use the same part of it one after
 * the other. */
#define SHARED_FRAME __attribute__((noinline))

struct number {
    __m512i digits[DIGITS];
};

/* The same number in all lanes. */
struct constant {
    uint64_t digits[DIGITS];
};

static const struct constant p256_p = {
    {0xfffffffffffff, 0x00fffffffffff, 0x0000000000000, 0x0001000000000, 0x0ffffffff0000}};
static const struct constant p256_n = {
    {0x9cac2fc632551, 0xada7179e84f3b, 0xfffffffbce6fa, 0x0000fffffffff, 0x0ffffffff0000}};
#define N_INVERSE 0x1c8aaee00bc4f /* -1/n mod 2^52 */
/* R, and the curve's b times R, modulo p. */
static const struct constant p256_one = {
    {0x0000000000010, 0xf000000000000, 0xfffffffffffff, 0xffeffffffffff, 0x00000000fffff}};
static const struct constant p256_b = {
    {0xdf6229c4bddfd, 0xca8843090d89c, 0x212ed6acf005c, 0x83415a220abf7, 0x0c30061dd4874}};
/* R, R^2 and R^2 * 2^256 modulo n. */
static const struct constant n_one = {
    {0x353d039cdaaf0, 0x258e8617b0c46, 0x0000004319055, 0xfff0000000000, 0x00000000fffff}};
static const struct constant n_square = {
    {0x5cc0dea6dc3ba, 0x192a067d8a084, 0xbec59615571bb, 0x1fc245b2392b6, 0x0e12d9559d956}};
static const struct constant n_square_high = {
    {0xf6c1c86aa7ab0, 0xc7cdf4402064a, 0x5e93f2616fa57, 0x64d543b9246ba, 0x03a54e7b407be}};
static const struct constant plain_one = {{1}};

INLINE __m512i shift_left(__m512i value, unsigned bits)
{
    return _mm512_sllv_epi64(value, all(bits));
}

INLINE struct number spread(const struct constant *constant)
{
    struct number number;

    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        number.digits[i] = all(constant->digits[i]);
    }
    return number;
}

/* ---- products ---- */

/* The upper digits of products are first added in separate sums, because the instructions of one
 * sum wait for each other. */
INLINE void multiply(__m512i *columns, const struct number *left, const struct number *right)
{
    __m512i high[COLUMNS];

    UNROLLED
    for (int i = 0; i < COLUMNS; i++) {
        columns[i] = high[i] = zero();
    }
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        UNROLLED
        for (int j = 0; j < DIGITS; j++) {
            __m512i *low = &columns[i + j], *next = &high[i + j + 1];

            *low = add_low(*low, left->digits[i], right->digits[j]);
            *next = add_high(*next, left->digits[i], right->digits[j]);
        }
    }
    UNROLLED
    for (int i = 0; i < COLUMNS; i++) {
        columns[i] = add(columns[i], high[i]);
    }
}

/* Products of digit @i with higher ones. */
INLINE void square_row(__m512i *columns, __m512i *high, const struct number *number, const int i)
{
    UNROLLED
    for (int j = i + 1; j < DIGITS; j++) {
        columns[i + j] = add_low(columns[i + j], number->digits[i], number->digits[j]);
        high[i + j + 1] = add_high(high[i + j + 1], number->digits[i], number->digits[j]);
    }
}

INLINE void square(__m512i *columns, const struct number *number)
{
    __m512i high[COLUMNS];

    UNROLLED
    for (int i = 0; i < COLUMNS; i++) {
        columns[i] = high[i] = zero();
    }
    /* Written out, because compilers do not unroll a loop whose length depends on another one. */
    square_row(columns, high, number, 0);
    square_row(columns, high, number, 1);
    square_row(columns, high, number, 2);
    square_row(columns, high, number, 3);
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        __m512i digit = number->digits[i];
        __m512i even = add(columns[2 * i], high[2 * i]);
        __m512i odd = add(columns[2 * i + 1], high[2 * i + 1]);

        columns[2 * i] = add_low(add(even, even), digit, digit);
        columns[2 * i + 1] = add_high(add(odd, odd), digit, digit);
    }
}

/* result = columns / R mod p. Because p = -1 mod 2^96, a column's own digit is the factor of p that
 * clears it. Three more terms of p = 2^256 - 2^224 + 2^192 + 2^96 - 1 remain to be added. The next
 * column waits for the first of them, so this term is computed with a shift, which is faster than a
 * product.
 */
INLINE void reduce_p(struct number *result, __m512i *columns)
{
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        __m512i factor = columns[i], *next = &columns[i + 1];
        __m512i carry = _mm512_srli_epi64(factor, DIGIT_BITS);

        next[0] =
            add(add(next[0], carry), _mm512_and_si512(_mm512_slli_epi64(factor, 44), digit_mask()));
        next[1] = add_high(next[1], factor, all(UINT64_C(1) << 44));
        next[2] = add_low(next[2], factor, all(UINT64_C(1) << 36));
        next[3] = add_high(next[3], factor, all(UINT64_C(1) << 36));
        next[3] = add_low(next[3], factor, all(p256_p.digits[4]));
        next[4] = add_high(next[4], factor, all(p256_p.digits[4]));
    }
    carry_all(result->digits, columns + DIGITS, DIGITS);
}

/* result = columns / R mod n. The next column gets its two products in parallel, because the next
 * factor waits for them. */
INLINE void reduce_n(struct number *result, __m512i *columns)
{
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        __m512i factor = add_low(zero(), columns[i], all(N_INVERSE)), *next = &columns[i + 1];
        __m512i low = add_low(next[0], factor, all(p256_n.digits[1]));
        __m512i high = add_high(carry_of_cleared(columns[i]), factor, all(p256_n.digits[0]));

        next[0] = add(low, high);
        UNROLLED
        for (int j = 2; j < DIGITS; j++) {
            next[j - 1] = add_low(next[j - 1], factor, all(p256_n.digits[j]));
        }
        UNROLLED
        for (int j = 1; j < DIGITS; j++) {
            next[j] = add_high(next[j], factor, all(p256_n.digits[j]));
        }
    }
    carry_all(result->digits, columns + DIGITS, DIGITS);
}

INLINE void multiply_p(struct number *result, const struct number *left, const struct number *right)
{
    __m512i columns[COLUMNS];

    multiply(columns, left, right);
    reduce_p(result, columns);
}

INLINE void square_p(struct number *result, const struct number *number)
{
    __m512i columns[COLUMNS];

    square(columns, number);
    reduce_p(result, columns);
}

INLINE void multiply_n(struct number *result, const struct number *left, const struct number *right)
{
    __m512i columns[COLUMNS];

    multiply(columns, left, right);
    reduce_n(result, columns);
}

INLINE void square_n(struct number *result, const struct number *number)
{
    __m512i columns[COLUMNS];

    square(columns, number);
    reduce_n(result, columns);
}

/* The same with a constant as the second factor. */
INLINE void convert_p(struct number *result, const struct number *left,
                      const struct constant *constant)
{
    struct number right = spread(constant);

    multiply_p(result, left, &right);
}

INLINE void convert_n(struct number *result, const struct number *left,
                      const struct constant *constant)
{
    struct number right = spread(constant);

    multiply_n(result, left, &right);
}

/* ---- sums ---- */

/* Reduce a sum of digits between -8p and 8p to a number between 0 and 2p (plus 2^-27 p). The
 * highest digit says how often p fits, and p is subtracted once less. */
INLINE void settle(struct number *sum)
{
    __m512i times = add(_mm512_srai_epi64(sum->digits[4], 48), all(UINT64_MAX));

    sum->digits[0] = add(sum->digits[0], times);
    sum->digits[1] = _mm512_sub_epi64(sum->digits[1], _mm512_slli_epi64(times, 44));
    sum->digits[3] = _mm512_sub_epi64(sum->digits[3], _mm512_slli_epi64(times, 36));
    sum->digits[4] = add(sum->digits[4], _mm512_sub_epi64(_mm512_slli_epi64(times, 16),
                                                          _mm512_slli_epi64(times, 48)));
    carry_all(sum->digits, sum->digits, DIGITS);
}

/* result = left - right mod p */
INLINE void subtract_p(struct number *result, const struct number *left, const struct number *right)
{
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        result->digits[i] = _mm512_sub_epi64(left->digits[i], right->digits[i]);
    }
    settle(result);
}

/* result = left + right, with carries. */
INLINE void add_numbers(struct number *result, const struct number *left,
                        const struct number *right)
{
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        result->digits[i] = add(left->digits[i], right->digits[i]);
    }
    carry_all(result->digits, result->digits, DIGITS);
}

/* Lanes of @lanes become modulus - number. */
INLINE void negate(struct number *number, __mmask8 lanes, const struct constant *modulus)
{
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        number->digits[i] = _mm512_mask_sub_epi64(number->digits[i], lanes, all(modulus->digits[i]),
                                                  number->digits[i]);
    }
    carry_all(number->digits, number->digits, DIGITS);
}

/* Subtract the modulus where the number is not below it. */
INLINE void subtract_once(struct number *number, const struct constant *modulus)
{
    __m512i difference[DIGITS], borrow = zero();

    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        __m512i digit = add(_mm512_sub_epi64(number->digits[i], all(modulus->digits[i])), borrow);

        difference[i] = _mm512_and_si512(digit, digit_mask());
        borrow = _mm512_srai_epi64(digit, DIGIT_BITS); /* 0, or all ones */
    }
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        number->digits[i] =
            _mm512_ternarylogic_epi64(borrow, number->digits[i], difference[i], 0xCA);
    }
}

/* A bit for each lane that is 0. */
INLINE __mmask8 is_zero(const struct number *number)
{
    __m512i any = zero();

    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        any = _mm512_or_si512(any, number->digits[i]);
    }
    return _mm512_testn_epi64_mask(any, any);
}

/* ---- inversion ---- */

/* 4 bits of a public exponent, the lowest ones first. */
INLINE unsigned exponent_bits(const uint64_t *exponent, int place)
{
    return exponent[place / 16] >> (place % 16 * 4) & 15;
}

/* 1/@field modulo p and 1/@scalar modulo n, by Fermat's theorem; 0 for 0. Each step of a power
 * waits for the previous one, so two powers at once take little longer than one. */
static SHARED_FRAME void invert_both(struct number *field, struct number *scalar)
{
    static const uint64_t p_less_2[] = {0xfffffffffffffffd, 0x00000000ffffffff, 0,
                                        0xffffffff00000001};
    static const uint64_t n_less_2[] = {0xf3b9cac2fc63254f, 0xbce6faada7179e84, 0xffffffffffffffff,
                                        0xffffffff00000000};
    struct number fields[16], scalars[16];

    fields[1] = *field;
    scalars[1] = *scalar;
    ROLLED
    for (int i = 2; i < 16; i++) {
        multiply_p(&fields[i], &fields[i - 1], field);
        multiply_n(&scalars[i], &scalars[i - 1], scalar);
    }
    *field = fields[15];
    *scalar = scalars[15];
    ROLLED
    for (int place = 62; place >= 0; place--) {
        unsigned p_bits = exponent_bits(p_less_2, place), n_bits = exponent_bits(n_less_2, place);

        ROLLED
        for (int i = 0; i < 4; i++) {
            square_p(field, field);
            square_n(scalar, scalar);
        }
        if (p_bits != 0) {
            multiply_p(field, field, &fields[p_bits]);
        }
        if (n_bits != 0) {
            multiply_n(scalar, scalar, &scalars[n_bits]);
        }
    }
}

/* ---- points ---- */

/* The point (x / z^2, y / z^3), in Montgomery form. */
struct point {
    struct number x, y, z;
};

/* The sum of (x1, y1) and (x2, y2), which have the same z. If they are equal or opposite, the
 * result is wrong and has z = 0. */
INLINE void add_alike(struct point *sum, const struct number *x1, const struct number *y1,
                      const struct number *x2, const struct number *y2, const struct number *z)
{
    struct number width, height, square_, cube, middle;
    struct point result;

    subtract_p(&width, x2, x1);
    subtract_p(&height, y2, y1);
    multiply_p(&result.z, z, &width);
    square_p(&square_, &width);
    multiply_p(&cube, &square_, &width);
    multiply_p(&middle, &square_, x1);
    square_p(&result.x, &height);
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        __m512i twice = add(middle.digits[i], middle.digits[i]);

        result.x.digits[i] = _mm512_sub_epi64(result.x.digits[i], add(cube.digits[i], twice));
    }
    settle(&result.x);
    subtract_p(&middle, &middle, &result.x);
    multiply_p(&middle, &middle, &height);
    multiply_p(&cube, &cube, y1);
    subtract_p(&result.y, &middle, &cube);
    *sum = result;
}

/* Add the point (x, y), whose z is 1. */
INLINE void add_affine(struct point *sum, const struct number *x, const struct number *y)
{
    struct number square_, x2, y2;

    square_p(&square_, &sum->z);
    multiply_p(&x2, x, &square_);
    multiply_p(&y2, &square_, &sum->z);
    multiply_p(&y2, &y2, y);
    add_alike(sum, &sum->x, &sum->y, &x2, &y2, &sum->z);
}

/* The same point with z multiplied by @factor. */
INLINE void stretch(struct point *point, const struct number *factor)
{
    struct number power;

    square_p(&power, factor);
    multiply_p(&point->x, &point->x, &power);
    multiply_p(&power, &power, factor);
    multiply_p(&point->y, &point->y, &power);
    multiply_p(&point->z, &point->z, factor);
}

/* Each lane gets the sum of its point and that of the lane @distance further on. */
static void add_lanes(struct point *point, int distance)
{
    const __m512i from = _mm512_and_si512(
        add(_mm512_set_epi64(7, 6, 5, 4, 3, 2, 1, 0), all((uint64_t)distance)), all(LANES - 1));
    struct point other;
    struct number z = point->z;

    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        other.x.digits[i] = _mm512_permutexvar_epi64(from, point->x.digits[i]);
        other.y.digits[i] = _mm512_permutexvar_epi64(from, point->y.digits[i]);
        other.z.digits[i] = _mm512_permutexvar_epi64(from, point->z.digits[i]);
    }
    stretch(point, &other.z);
    stretch(&other, &z);
    add_alike(point, &point->x, &point->y, &other.x, &other.y, &point->z);
}

/* ---- multiples of the generator ----
 *
 * An odd number k is the sum of d * 2^(WINDOW * row) for all ROWS, where each d is odd and below
 * 2 * ENTRIES, or is the opposite of such a number. To find them, take the bits of
 * (k - 1) / 2 + 2^(WINDOW * ROWS - 1), and let them stand for 1 and -1 instead of 1 and 0.
 *
 * Therefore no term is 0, and no intermediate sum is equal or opposite to the next term. The only
 * exception among all nonces is 30 * 2^252 - n. Its point gets z = 0, which is_on_curve() finds. */
#define WINDOW P256X8_WINDOW
#define ROWS P256X8_ROWS
#define ENTRIES P256X8_ENTRIES

/* WINDOW bits for a row. @odd has the bit 2^(WINDOW * ROWS). */
INLINE __m512i window_of(const struct number *odd, int row)
{
    unsigned position = (unsigned)(row * WINDOW + 1);
    unsigned digit = position / DIGIT_BITS, shift = position % DIGIT_BITS;
    __m512i bits = shift_right(odd->digits[digit], shift);

    if (digit + 1 < DIGITS) {
        bits = _mm512_or_si512(bits, shift_left(odd->digits[digit + 1], DIGIT_BITS - shift));
    }
    return _mm512_and_si512(bits, all(2 * ENTRIES - 1));
}

/* Select a point from a row of the table for each lane of @lanes. The whole row is read, and the
 * selection uses instructions that permute registers, whose time does not depend on the index. */
INLINE void pick(struct number *x, struct number *y, __mmask8 lanes, const struct number *odd,
                 int row)
{
    __m512i window = window_of(odd, row), place;
    __mmask8 negative = _mm512_testn_epi64_mask(window, all(ENTRIES)), upper;

    place = _mm512_mask_xor_epi64(window, negative, window, all(UINT64_MAX));
    upper = _mm512_test_epi64_mask(place, all(16));
    UNROLLED
    for (int i = 0; i < 2 * DIGITS; i++) {
        const uint64_t *entries = p256x8_table[row][i];
        __m512i *digit = i < DIGITS ? &x->digits[i] : &y->digits[i - DIGITS], found;

        found = _mm512_permutex2var_epi64(_mm512_load_si512(entries), place,
                                          _mm512_load_si512(entries + 8));
        found =
            _mm512_mask_mov_epi64(found, upper,
                                  _mm512_permutex2var_epi64(_mm512_load_si512(entries + 16), place,
                                                            _mm512_load_si512(entries + 24)));
        *digit = _mm512_mask_mov_epi64(*digit, lanes, found);
    }
    negate(y, negative & lanes, &p256_p);
}

INLINE void keep_lanes(struct number *number, __mmask8 lanes, const struct number *old)
{
    UNROLLED
    for (int i = 0; i < DIGITS; i++) {
        number->digits[i] = _mm512_mask_mov_epi64(old->digits[i], lanes, number->digits[i]);
    }
}

/* @scalar times the generator, or its opposite, which has the same x. @scalar is below n. Lanes
 * that are @places apart have the same @scalar, and each of them computes a part of the rows. */
static SHARED_FRAME void multiply_generator(struct point *result, const struct number *scalar,
                                            int places)
{
    int parts = LANES / places, rows = (ROWS + parts - 1) / parts;
    struct number odd = *scalar, x = {{zero()}}, y = x;
    struct point sum = {x, x, x};

    negate(&odd, _mm512_testn_epi64_mask(odd.digits[0], all(1)), &p256_n);
    odd.digits[4] = _mm512_or_si512(odd.digits[4], all(UINT64_C(1) << (WINDOW * ROWS - 208)));
    ROLLED
    for (int i = 0; i < rows; i++) {
        struct point old = sum;
        __mmask8 present = 0;

        for (int part = 0; part < parts; part++) {
            __mmask8 lanes = (__mmask8)(((1u << places) - 1) << (part * places));

            if (part * rows + i < ROWS) {
                pick(&x, &y, lanes, &odd, part * rows + i);
                present |= lanes;
            }
        }
        if (i == 0) {
            sum = (struct point){x, y, spread(&p256_one)};
        } else {
            add_affine(&sum, &x, &y);
            keep_lanes(&sum.x, present, &old.x);
            keep_lanes(&sum.y, present, &old.y);
            keep_lanes(&sum.z, present, &old.z);
        }
    }
    for (int distance = LANES / 2; distance >= places; distance /= 2) {
        add_lanes(&sum, distance);
    }
    *result = sum;
}

#endif
