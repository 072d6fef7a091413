/* Computes with eight large numbers at once, one in each lane of the 512-bit registers of AVX-512
 * IFMA. The arithmetic for RSA (rsa8_math.h) and for P-256 (p256x8_math.h) share this. Numbers have
 * digits of 52 bits, and vector j of an array has digit j of all eight. No branch and no address
 * depends on a number.
 *
 * Products are summed up in 64-bit columns, whose 12 spare bits take the carries until the end. */
#ifndef QH_CRYPTO_AVX512_LANES_H
#define QH_CRYPTO_AVX512_LANES_H

#include <immintrin.h>

#include "crypto/avx512/rsa8_number.h"

#define LANES 8

#define INLINE static inline __attribute__((always_inline))
/* The compiler keeps columns in registers only if the loops over them are unrolled. The outer loops
 * must not be unrolled, because the code would not fit into the cache. */
#ifdef __clang__
#define UNROLLED _Pragma("clang loop unroll(full)")
#define ROLLED _Pragma("clang loop unroll(disable)")
#else
#define UNROLLED _Pragma("GCC unroll 40")
#define ROLLED _Pragma("GCC unroll 1")
#endif

INLINE __m512i zero(void)
{
    return _mm512_setzero_si512();
}

INLINE __m512i digit_mask(void)
{
    return _mm512_set1_epi64((long long)RSA8_DIGIT_MASK);
}

INLINE __m512i add(__m512i left, __m512i right)
{
    return _mm512_add_epi64(left, right);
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
    return _mm512_srli_epi64(add(column, digit_mask()), RSA8_DIGIT_BITS);
}

/* Convert columns to digits. A column may be negative. */
INLINE void carry_all(__m512i *result, const __m512i *columns, int count)
{
    __m512i column = zero();

    UNROLLED
    for (int i = 0; i < count; i++) {
        column = add(column, columns[i]);
        result[i] = _mm512_and_si512(column, digit_mask());
        column = _mm512_srai_epi64(column, RSA8_DIGIT_BITS);
    }
}

/* Clear all vector and mask registers, because they contain parts of keys after a batch. */
INLINE void wipe_registers(void)
{
    __asm__ volatile("vzeroall\n\t"
                     ".irp i,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31\n\t"
                     "vpxorq %%zmm\\i, %%zmm\\i, %%zmm\\i\n\t"
                     ".endr\n\t"
                     ".irp i,0,1,2,3,4,5,6,7\n\t"
                     "kxorq %%k\\i, %%k\\i, %%k\\i\n\t"
                     ".endr" ::
                         : "xmm0", "xmm1", "xmm2", "xmm3", "xmm4", "xmm5", "xmm6", "xmm7", "xmm8",
                           "xmm9", "xmm10", "xmm11", "xmm12", "xmm13", "xmm14", "xmm15", "xmm16",
                           "xmm17", "xmm18", "xmm19", "xmm20", "xmm21", "xmm22", "xmm23", "xmm24",
                           "xmm25", "xmm26", "xmm27", "xmm28", "xmm29", "xmm30", "xmm31", "k0",
                           "k1", "k2", "k3", "k4", "k5", "k6", "k7");
}

#endif
