/* Computes with four large numbers at once, one in each lane of the 256-bit registers of AVX2.
 * Numbers have digits of 29 bits, and vector j of an array has digit j of all four. No branch and
 * no address depends on a number.
 *
 * Products are summed up in 64-bit columns. A column has room for 63 products and a carry. */
#ifndef QH_CRYPTO_AVX2_LANES_H
#define QH_CRYPTO_AVX2_LANES_H

#include <immintrin.h>
#include <stdint.h>

#include "crypto/lanes/unroll.h"

#define LANES 4
#define DIGIT_BITS 29u
#define DIGIT_MASK ((UINT64_C(1) << DIGIT_BITS) - 1)

typedef __m256i vector;

INLINE vector zero(void)
{
    return _mm256_setzero_si256();
}

INLINE vector all(uint64_t value)
{
    return _mm256_set1_epi64x((long long)value);
}

INLINE vector add(vector left, vector right)
{
    return _mm256_add_epi64(left, right);
}

INLINE vector subtract(vector left, vector right)
{
    return _mm256_sub_epi64(left, right);
}

INLINE vector shift_right(vector value, unsigned bits)
{
    return _mm256_srlv_epi64(value, all(bits));
}

/* Have @value in a register, and hide from the compiler where it came from. */
INLINE vector held(vector value)
{
    __asm__("" : "+x"(value));
    return value;
}

/* The product of the lower 32 bits of each factor. clang 14 makes three multiplications of
 * the intrinsic if one factor does not change in a loop. */
INLINE vector product_of(vector left, vector right)
{
    vector product;

    __asm__("vpmuludq %2, %1, %0" : "=x"(product) : "x"(left), "x"(right));
    return product;
}

/* The result is held, because compilers otherwise regroup the sums and run out of registers. */
INLINE vector add_product(vector sum, vector left, vector right)
{
    return held(add(sum, product_of(left, right)));
}

INLINE vector digit_of(vector column)
{
    return _mm256_and_si256(column, all(DIGIT_MASK));
}

INLINE vector carry_of(vector column)
{
    return _mm256_srli_epi64(column, DIGIT_BITS);
}

/* The carry of a column between -2^62 and 2^62. AVX2 has no arithmetic shift of 64 bits. */
INLINE vector signed_carry_of(vector column)
{
    const vector bias = all(UINT64_C(1) << 62);

    return subtract(carry_of(add(column, bias)), carry_of(bias));
}

/* Convert columns between -2^61 and 2^61 to digits. */
static inline void carry_all(vector *result, const vector *columns, int count)
{
    vector column = zero();

    ROLLED
    for (int i = 0; i < count; i++) {
        column = add(column, columns[i]);
        result[i] = digit_of(column);
        column = signed_carry_of(column);
    }
}

/* Each bit of @mask chooses between the same bits of the others. */
INLINE vector either(vector mask, vector if_clear, vector if_set)
{
    return _mm256_or_si256(_mm256_andnot_si256(mask, if_clear), _mm256_and_si256(mask, if_set));
}

/* The lower two lanes of @low, and the upper two of @high. */
INLINE vector join_halves(vector low, vector high)
{
    return _mm256_blend_epi32(low, high, 0xF0);
}

INLINE vector lower_half_twice(vector value)
{
    return _mm256_permute4x64_epi64(value, 0x44);
}

INLINE vector upper_half_twice(vector value)
{
    return _mm256_permute4x64_epi64(value, 0xEE);
}

/* A bit for each lane that is 0. */
INLINE unsigned zero_lanes(vector value)
{
    return (unsigned)_mm256_movemask_pd(_mm256_castsi256_pd(_mm256_cmpeq_epi64(value, zero())));
}

/* Clear all vector registers, because they contain parts of keys after a batch. On a processor with
 * AVX-512, the C library's memcpy() also uses the upper sixteen. The compiler has nothing in those
 * after a call, so call this directly after a function that is not inlined. */
INLINE void wipe_registers(void)
{
    if (__builtin_cpu_supports("avx512vl")) {
        __asm__ volatile(".irp i,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31\n\t"
                         "vpxorq %%xmm\\i, %%xmm\\i, %%xmm\\i\n\t"
                         ".endr" ::
                             : "memory");
    }
    _mm256_zeroall();
}

#endif
