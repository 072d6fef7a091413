/* Computes with eight 64-bit lanes in the 512-bit registers of AVX-512. These operations need no
 * IFMA. No branch and no address depends on a lane.
 *
 * A mask register can suppress a load, so the kernels choose with vectors whose lanes are 0 or all
 * ones. These vectors are held(), because a compiler that knew them might use a mask register. */
#ifndef QH_CRYPTO_AVX512_VECTOR_H
#define QH_CRYPTO_AVX512_VECTOR_H

#include <stdint.h>

#ifndef QH_EMULATED_VECTORS
#include "crypto/avx512/instructions.h"
#endif

#define LANES 8

typedef __m512i vector;

INLINE vector zero(void)
{
    return _mm512_setzero_si512();
}

INLINE vector all(uint64_t value)
{
    return _mm512_set1_epi64((long long)value);
}

INLINE vector add(vector left, vector right)
{
    return _mm512_add_epi64(left, right);
}

INLINE vector subtract(vector left, vector right)
{
    return _mm512_sub_epi64(left, right);
}

/* A shift by 64 to 255 @bits gives 0. The count of the intrinsics is signed or unsigned, depending
 * on the compiler and its optimisation, and a byte converts to both without a warning. */
INLINE vector shift_right(vector value, unsigned bits)
{
    return _mm512_srli_epi64(value, (uint8_t)bits);
}

INLINE vector shift_left(vector value, unsigned bits)
{
    return _mm512_slli_epi64(value, (uint8_t)bits);
}

/* All ones in each lane of @value that has this @bit. */
INLINE vector mask_of_bit(vector value, unsigned bit)
{
    return held(_mm512_srai_epi64(held(shift_left(value, 63 - bit)), 63));
}

/* Each bit of @mask chooses between the same bits of the others. 0xB8 is the truth table of
 * "second ? third : first". */
INLINE vector either(vector mask, vector if_clear, vector if_set)
{
    return _mm512_ternarylogic_epi64(if_clear, mask, if_set, 0xB8);
}

/* The lower four lanes of @low, and the upper four of @high. */
INLINE vector join_halves(vector low, vector high)
{
    return _mm512_shuffle_i64x2(low, high, 0xE4);
}

INLINE vector lower_half_twice(vector value)
{
    return _mm512_shuffle_i64x2(value, value, 0x44);
}

INLINE vector upper_half_twice(vector value)
{
    return _mm512_shuffle_i64x2(value, value, 0xEE);
}

/* A bit for each lane that is 0. */
INLINE unsigned zero_lanes(vector value)
{
    return _mm512_testn_epi64_mask(value, value);
}

#endif
