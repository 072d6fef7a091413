/* Computes with eight large numbers at once, one in each lane of the 512-bit registers of AVX-512
 * IFMA. The arithmetic for RSA (rsa8_math.h) and for P-256 (p256x8_math.h) share this. Numbers have
 * digits of 52 bits, and vector j of an array has digit j of all eight. No branch and no address
 * depends on a number.
 *
 * Products are summed up in 64-bit columns, whose 12 spare bits take the carries until the end. */
#ifndef QH_CRYPTO_AVX512_LANES_H
#define QH_CRYPTO_AVX512_LANES_H

#include <stdint.h>

#ifndef QH_EMULATED_AVX512
#include "crypto/avx512/instructions.h"
#endif

#define LANES 8
#define DIGIT_BITS 52u
#define DIGIT_MASK ((UINT64_C(1) << DIGIT_BITS) - 1)

typedef __m512i vector;

INLINE __m512i zero(void)
{
    return _mm512_setzero_si512();
}

INLINE __m512i all(uint64_t value)
{
    return _mm512_set1_epi64((long long)value);
}

INLINE __m512i digit_mask(void)
{
    return all(DIGIT_MASK);
}

INLINE __m512i add(__m512i left, __m512i right)
{
    return _mm512_add_epi64(left, right);
}

INLINE __m512i subtract(__m512i left, __m512i right)
{
    return _mm512_sub_epi64(left, right);
}

INLINE __m512i shift_right(__m512i value, unsigned bits)
{
    return _mm512_srlv_epi64(value, all(bits));
}

/* @sum plus the lower or the upper digit of a product. */
INLINE __m512i add_low(__m512i sum, __m512i left, __m512i right)
{
    return _mm512_madd52lo_epu64(sum, left, right);
}

INLINE __m512i add_high(__m512i sum, __m512i left, __m512i right)
{
    return _mm512_madd52hi_epu64(sum, left, right);
}

/* The carry of a column to the next one, after a multiple of the modulus has made its digit 0. */
INLINE __m512i carry_of_cleared(__m512i column)
{
    return _mm512_srli_epi64(add(column, digit_mask()), DIGIT_BITS);
}

INLINE __m512i signed_carry_of(__m512i column)
{
    return _mm512_srai_epi64(column, DIGIT_BITS);
}

/* Convert columns to digits. A column may be negative. */
INLINE void carry_all(__m512i *result, const __m512i *columns, int count)
{
    __m512i column = zero();

    UNROLLED
    for (int i = 0; i < count; i++) {
        column = add(column, columns[i]);
        result[i] = _mm512_and_si512(column, digit_mask());
        column = signed_carry_of(column);
    }
}

/* 0xB8 is the truth table of "second ? third : first". */
INLINE __m512i either(__m512i bit, __m512i if_clear, __m512i if_set)
{
    return _mm512_ternarylogic_epi64(if_clear, bit, if_set, 0xB8);
}

/* The lower four lanes of @low, and the upper four of @high. */
INLINE __m512i join_halves(__m512i low, __m512i high)
{
    return _mm512_mask_mov_epi64(low, 0xF0, high);
}

INLINE __m512i lower_half_twice(__m512i value)
{
    return _mm512_shuffle_i64x2(value, value, 0x44);
}

INLINE __m512i upper_half_twice(__m512i value)
{
    return _mm512_shuffle_i64x2(value, value, 0xEE);
}

/* A bit for each lane that is 0. */
INLINE unsigned zero_lanes(__m512i value)
{
    return _mm512_testn_epi64_mask(value, value);
}

#endif
