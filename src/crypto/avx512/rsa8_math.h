/* Arithmetic for RSA on eight numbers at once (lanes.h).
 *
 * Reduction is Montgomery's, with R = 2^(52 * digits), and "almost" complete: a result is below
 * twice the modulus, and factors may be up to four times as large as it.
 *
 * Define RSA8_BITS as 2048, 3072 or 4096 before including this file. */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "crypto/avx512/lanes.h"

#define HALF ((RSA8_BITS / 2 + 2 + 51) / 52) /* digits of four times a prime: 20, 30 or 40 */
#define WHOLE (2 * HALF)                     /* digits of the modulus */
#define STRIP (HALF % 20 != 0 ? 15 : 20)     /* digits whose columns fit into the registers */
#define EXPONENT (RSA8_BITS / 128 + 1)       /* 64-bit words of an exponent, one to spare */
#define WINDOW 4                             /* bits of an exponent that are looked up together */
#define TABLE (1 << WINDOW)

/* Keep the compiler from loading a whole array before a loop, because there are not enough
 * registers.
 */
#define RELOAD(pointer) __asm__("" : "+r"(pointer))

/* Eight moduli, with what Montgomery's reduction needs. */
struct moduli {
    __m512i inverse; /* -1 / modulus mod 2^52 */
    __m512i value[WHOLE];
    __m512i square[WHOLE]; /* R^2 mod modulus */
    __m512i cube[HALF];    /* R^3 mod modulus, of primes */
};

/* One row of a table for each lane. */
struct choice {
    const __m512i (*table)[HALF];
    __m512i bits[WINDOW]; /* of the row's number, the lowest first: 0 or all ones */
};

/* Have @value in a register, and hide from the compiler where it came from. */
INLINE __m512i held(__m512i value)
{
    __asm__("" : "+v"(value));
    return value;
}

/* ---- tables ---- */

INLINE struct choice choose(const __m512i table[TABLE][HALF], __m512i rows)
{
    struct choice choice = {.table = table};

    UNROLLED
    for (int i = 0; i < WINDOW; i++) {
        __m512i bit = _mm512_sll_epi64(rows, _mm_cvtsi32_si128(63 - i));

        /* A compiler that knew these values might use mask registers, which can suppress loads. */
        choice.bits[i] = held(_mm512_srai_epi64(bit, 63));
    }
    return choice;
}

/* 0xB8 is the truth table of "second ? third : first". */
INLINE __m512i either(__m512i bit, __m512i if_clear, __m512i if_set)
{
    return _mm512_ternarylogic_epi64(if_clear, bit, if_set, 0xB8);
}

/* Digit @j of the chosen rows. This digit of all rows is read, independent of the choice. */
INLINE __m512i pick_digit(const struct choice *choice, int j)
{
    const __m512i *bits = choice->bits;
    __m512i quarter[4];

    _Static_assert(TABLE == 4 * 4, "four bits choose a row");
    UNROLLED
    for (int i = 0; i < 4; i++) {
        const __m512i(*rows)[HALF] = choice->table + 4 * i;

        quarter[i] = either(bits[1], either(bits[0], rows[0][j], rows[1][j]),
                            either(bits[0], rows[2][j], rows[3][j]));
    }
    return either(bits[3], either(bits[2], quarter[0], quarter[1]),
                  either(bits[2], quarter[2], quarter[3]));
}

static void pick(__m512i *result, const __m512i table[TABLE][HALF], __m512i rows)
{
    const struct choice choice = choose(table, rows);

    ROLLED
    for (int j = 0; j < HALF; j++) {
        result[j] = pick_digit(&choice, j);
    }
}

/* ---- products ---- */

/* The middle of a row: column[j - 1] becomes column[j - 1 + @shift] plus its parts of @digit times
 * @strip, for each j from @first on. Returns the last digit of @strip, whose upper part is left to
 * the caller.
 *
 * Each digit is loaded once for both parts of its product. Two loads would need the whole bandwidth
 * of the cache, which the other thread of the core also uses. */
INLINE __m512i add_row(__m512i column[STRIP], __m512i digit, const __m512i *strip, const int first,
                       const int shift)
{
    __m512i other = strip[first - 1];

    UNROLLED
    for (int j = first; j < STRIP; j++) {
        __m512i sum = add_high(column[j - 1 + shift], digit, other);

        other = held(strip[j]);
        column[j - 1] = add_low(sum, digit, other);
    }
    return other;
}

/* Add @left, of @rows digits, times one strip of @right to rows + STRIP columns. */
static inline void add_product(__m512i *columns, const __m512i *left, int rows,
                               const __m512i *right)
{
    __m512i column[STRIP];

    UNROLLED
    for (int j = 0; j < STRIP; j++) {
        column[j] = columns[j];
    }
    ROLLED
    for (int i = 0; i < rows; i++) {
        __m512i digit = left[i], last;

        RELOAD(right);
        columns[i] = add_low(column[0], digit, right[0]);
        last = add_row(column, digit, right, 1, 1);
        column[STRIP - 1] = add_high(columns[i + STRIP], digit, last);
    }
    UNROLLED
    for (int j = 0; j < STRIP; j++) {
        columns[rows + j] = column[j];
    }
}

/* Add a multiple of the moduli that makes the first STRIP columns 0. Its factor is stored for the
 * other strips of the moduli. The computation of the factor's next digit begins before the rest of
 * a row, because the processor starts the oldest instruction that is ready, and a late start costs
 * some cycles. */
static inline void clear_strip(__m512i *columns, __m512i *factor, const __m512i *modulus,
                               __m512i inverse)
{
    __m512i column[STRIP], digit, carry;

    UNROLLED
    for (int j = 0; j < STRIP; j++) {
        column[j] = columns[j];
    }
    digit = add_low(zero(), column[0], inverse);
    carry = carry_of_cleared(column[0]);
    ROLLED
    for (int i = 0; i < STRIP; i++) {
        __m512i next, last;

        RELOAD(modulus);
        factor[i] = digit;
        column[0] = add(add_low(add_high(column[1], digit, modulus[0]), digit, modulus[1]), carry);
        next = add_low(zero(), column[0], inverse);
        carry = carry_of_cleared(column[0]);
        last = add_row(column, digit, modulus, 2, 1);
        column[STRIP - 1] = add_high(columns[i + STRIP], digit, last);
        digit = next;
    }
    UNROLLED
    for (int j = 0; j < STRIP; j++) {
        columns[STRIP + j] = column[j];
    }
}

/* 2 * @count columns. */
static inline void multiply(__m512i *columns, const __m512i *left, const __m512i *right, int count)
{
    memset(columns, 0, 2 * (size_t)count * sizeof *columns);
    for (int i = 0; i < count; i += STRIP) {
        add_product(columns + i, left, count, right + i);
    }
}

/* Column @k of a square: twice @sum and the products of different digits, and a part of the square
 * of one digit. */
INLINE __m512i square_column(__m512i sum, const __m512i digit[STRIP], const int k)
{
    __m512i high = zero(), middle = digit[k / 2];

    UNROLLED
    for (int i = 0; i < STRIP; i++) {
        if (i < k - i && k - i < STRIP) {
            sum = add_low(sum, digit[i], digit[k - i]);
        }
        if (i < k - 1 - i && k - 1 - i < STRIP) {
            high = add_high(high, digit[i], digit[k - 1 - i]);
        }
    }
    sum = add(sum, high);
    sum = add(sum, sum);
    return k % 2 == 0 ? add_low(sum, middle, middle) : add_high(sum, middle, middle);
}

/* Five columns. Written out, because compilers do not unroll a loop whose length depends on another
 * one. */
INLINE void square_columns(__m512i *columns, const __m512i digit[STRIP], const bool fresh,
                           const int k)
{
    columns[k] = square_column(fresh ? zero() : columns[k], digit, k);
    columns[k + 1] = square_column(fresh ? zero() : columns[k + 1], digit, k + 1);
    columns[k + 2] = square_column(fresh ? zero() : columns[k + 2], digit, k + 2);
    columns[k + 3] = square_column(fresh ? zero() : columns[k + 3], digit, k + 3);
    columns[k + 4] = square_column(fresh ? zero() : columns[k + 4], digit, k + 4);
}

/* Double the columns and add the square of one strip. @fresh: the columns are taken as 0. The
 * digits stay in registers, and one column after the other is completed. */
INLINE void square_strip(__m512i *columns, const __m512i *digits, const bool fresh)
{
    __m512i digit[STRIP];

    UNROLLED
    for (int i = 0; i < STRIP; i++) {
        digit[i] = held(digits[i]);
    }
    square_columns(columns, digit, fresh, 0);
    square_columns(columns, digit, fresh, 5);
    square_columns(columns, digit, fresh, 10);
    square_columns(columns, digit, fresh, 15);
    square_columns(columns, digit, fresh, 20);
    square_columns(columns, digit, fresh, 25);
    if (STRIP > 15) {
        square_columns(columns, digit, fresh, 2 * STRIP - 10);
        square_columns(columns, digit, fresh, 2 * STRIP - 5);
    }
}

static inline void square(__m512i *columns, const __m512i *digits, int count)
{
    if (count == STRIP) {
        square_strip(columns, digits, true);
        return;
    }
    memset(columns, 0, 2 * (size_t)count * sizeof *columns);
    for (int i = 0; i < count - STRIP; i += STRIP) { /* each strip with all above it */
        add_product(columns + 2 * i + STRIP, digits + i + STRIP, count - i - STRIP, digits + i);
    }
    for (int i = 0; i < count; i += STRIP) {
        square_strip(columns + 2 * i, digits + i, false);
    }
}

/* result = columns / R */
static inline void reduce(__m512i *result, __m512i *columns, const struct moduli *moduli, int count)
{
    __m512i factor[STRIP];

    for (int i = 0; i < count; i += STRIP) {
        clear_strip(columns + i, factor, moduli->value, moduli->inverse);
        if (count > STRIP) {
            add_product(columns + i + STRIP, moduli->value + STRIP, count - STRIP, factor);
        }
    }
    if (count == HALF) {
        carry_all(result, columns + HALF, HALF);
    } else {
        carry_all(result, columns + WHOLE, WHOLE);
    }
}

/* Digit @i of a strip, which is in a table if there is a @choice. */
INLINE __m512i digit_of(const __m512i *digits, const struct choice *choice, int i)
{
    if (i >= STRIP) {
        return zero();
    }
    return choice != NULL ? pick_digit(choice, i) : digits[i];
}

/* Multiply and reduce in one pass, with all columns in registers. With a @choice, the right factor
 * is picked on the way. That takes no time, because the multipliers are the limit. */
INLINE void multiply_strip(__m512i *result, const __m512i *left, const __m512i *right,
                           const struct choice *choice, const struct moduli *moduli)
{
    const __m512i *modulus = moduli->value;
    __m512i digit = digit_of(right, choice, 0), next_digit = digit_of(right, choice, 1);
    __m512i column[STRIP], factor, carry;

    UNROLLED
    for (int j = 0; j < STRIP; j++) {
        column[j] = zero();
    }
    column[0] = add_low(zero(), digit, left[0]);
    factor = add_low(zero(), column[0], moduli->inverse);
    carry = carry_of_cleared(column[0]);
    ROLLED
    for (int i = 0; i < STRIP; i++) {
        __m512i next_factor, later_digit, last;

        RELOAD(left);
        RELOAD(modulus);
        column[0] = add_low(add_high(column[1], digit, left[0]), digit, left[1]);
        column[0] = add_low(add_high(column[0], factor, modulus[0]), factor, modulus[1]);
        column[0] = add_low(add(column[0], carry), next_digit, left[0]);
        next_factor = add_low(zero(), column[0], moduli->inverse);
        carry = carry_of_cleared(column[0]);
        last = add_row(column, digit, left, 2, 1);
        column[STRIP - 1] = add_high(zero(), digit, last);
        later_digit = digit_of(right, choice, i + 2);
        last = add_row(column, factor, modulus, 2, 0);
        column[STRIP - 1] = add_high(column[STRIP - 1], factor, last);
        digit = next_digit;
        next_digit = later_digit;
        factor = next_factor;
    }
    carry_all(result, column, STRIP);
}

/* result = left * right / R. @count: HALF or WHOLE, like that of all that follow. */
static void montgomery_multiply(__m512i *result, const __m512i *left, const __m512i *right,
                                const struct moduli *moduli, int count)
{
    __m512i columns[2 * WHOLE];

    if (count == STRIP) {
        multiply_strip(result, left, right, NULL, moduli);
        return;
    }
    multiply(columns, left, right, count);
    reduce(result, columns, moduli, count);
}

static void montgomery_square(__m512i *result, const __m512i *digits, const struct moduli *moduli,
                              int count)
{
    __m512i columns[2 * WHOLE];

    square(columns, digits, count);
    reduce(result, columns, moduli, count);
}

/* Subtract the modulus from numbers that are not below it. */
static void reduce_once(__m512i *digits, const __m512i *modulus, int count)
{
    __m512i difference[WHOLE], borrow = zero();

    for (int i = 0; i < count; i++) {
        __m512i digit = add(_mm512_sub_epi64(digits[i], modulus[i]), borrow);

        difference[i] = _mm512_and_si512(digit, digit_mask());
        borrow = _mm512_srai_epi64(digit, RSA8_DIGIT_BITS); /* 0, or all ones */
    }
    for (int i = 0; i < count; i++) {
        digits[i] = _mm512_ternarylogic_epi64(borrow, digits[i], difference[i], 0xCA);
    }
}

/* ---- powers ---- */

/* power = power * each lane's row of @table / R, for primes. */
static void multiply_by_row(__m512i *power, const __m512i table[TABLE][HALF], __m512i rows,
                            const struct moduli *primes)
{
    if (HALF == STRIP) {
        const struct choice choice = choose(table, rows);

        multiply_strip(power, power, NULL, &choice, primes);
    } else {
        __m512i factor[HALF];

        pick(factor, table, rows);
        montgomery_multiply(power, power, factor, primes, HALF);
    }
}

/* WINDOW bits of each exponent from bit @position on. */
static __m512i exponent_bits(const __m512i *exponent, int position)
{
    __m512i low = _mm512_srl_epi64(exponent[position / 64], _mm_cvtsi32_si128(position % 64));
    __m512i high =
        _mm512_sll_epi64(exponent[position / 64 + 1], _mm_cvtsi32_si128(64 - position % 64));

    return _mm512_and_si512(_mm512_or_si512(low, high), _mm512_set1_epi64(TABLE - 1));
}

/* result = base^exponent, for primes. @base is in Montgomery form (times R), and @result is not. It
 * is below the modulus. */
static void raise(__m512i *result, const __m512i *base, const __m512i *exponent,
                  const struct moduli *primes)
{
    __m512i table[TABLE][HALF], power[HALF], one[HALF] = {_mm512_set1_epi64(1)};
    const __m512i(*powers)[HALF] = (const __m512i(*)[HALF])table;
    int position = (RSA8_BITS / 2 - 1) / WINDOW * WINDOW;

    montgomery_multiply(table[0], one, primes->square, primes, HALF);
    memcpy(table[1], base, sizeof table[1]);
    for (int i = 2; i < TABLE; i += 2) {
        montgomery_square(table[i], table[i / 2], primes, HALF);
        montgomery_multiply(table[i + 1], table[i], base, primes, HALF);
    }
    pick(power, powers, exponent_bits(exponent, position));
    while ((position -= WINDOW) >= 0) {
        for (int i = 0; i < WINDOW; i++) {
            montgomery_square(power, power, primes, HALF);
        }
        multiply_by_row(power, powers, exponent_bits(exponent, position), primes);
    }
    montgomery_multiply(result, power, one, primes, HALF);
    reduce_once(result, primes->value, HALF);
}

/* result = base^65537, both in Montgomery form. */
static inline void raise_65537(__m512i *result, const __m512i *base, const struct moduli *moduli)
{
    __m512i power[WHOLE];

    memcpy(power, base, sizeof power);
    for (int i = 0; i < 16; i++) {
        montgomery_square(power, power, moduli, WHOLE);
    }
    montgomery_multiply(result, power, base, moduli, WHOLE);
}
