/* Takes the place of crypto/avx512/instructions.h, so that the source of the AVX-512 kernel runs on
 * any processor. Include this file first. It has only the instructions that the kernel uses. They
 * are slow, and their time depends on the data. */
#ifndef QH_TESTS_EMULATED_AVX512_H
#define QH_TESTS_EMULATED_AVX512_H

#include <stdint.h>
#include <string.h>

#define QH_EMULATED_AVX512 1

/* Unrolled code would take minutes to compile. */
#define INLINE static inline
#define UNROLLED
#define ROLLED

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): these are Intel's names */
typedef uint64_t __m512i __attribute__((vector_size(64), aligned(8)));
typedef uint8_t __mmask8;

__m512i _mm512_set1_epi64(long long value);
__m512i _mm512_madd52lo_epu64(__m512i sum, __m512i left, __m512i right);
__m512i _mm512_madd52hi_epu64(__m512i sum, __m512i left, __m512i right);
__m512i _mm512_sllv_epi64(__m512i value, __m512i bits);
__m512i _mm512_srlv_epi64(__m512i value, __m512i bits);
__m512i _mm512_srai_epi64(__m512i value, unsigned bits);
__m512i _mm512_ternarylogic_epi64(__m512i first, __m512i second, __m512i third, int table);
__m512i _mm512_mask_mov_epi64(__m512i old, __mmask8 lanes, __m512i value);
__m512i _mm512_permutex2var_epi64(__m512i low, __m512i places, __m512i high);
__m512i _mm512_shuffle_i64x2(__m512i low, __m512i high, int places);
__mmask8 _mm512_test_epi64_mask(__m512i left, __m512i right);
__m512i _mm512_load_si512(const void *aligned);
__m512i _mm512_loadu_si512(const void *memory);
void _mm512_storeu_si512(void *memory, __m512i value);

#define _mm512_setzero_si512() ((__m512i){0})
#define _mm512_set_epi64(h, g, f, e, d, c, b, a) ((__m512i){a, b, c, d, e, f, g, h})
#define _mm512_add_epi64(left, right) ((left) + (right))
#define _mm512_sub_epi64(left, right) ((left) - (right))
#define _mm512_and_si512(left, right) ((left) & (right))
#define _mm512_or_si512(left, right) ((left) | (right))
#define _mm512_xor_si512(left, right) ((left) ^ (right))
#define _mm512_slli_epi64(value, bits) _mm512_sllv_epi64(value, _mm512_set1_epi64(bits))
#define _mm512_srli_epi64(value, bits) _mm512_srlv_epi64(value, _mm512_set1_epi64(bits))
#define _mm512_sll_epi64(value, bits) _mm512_slli_epi64(value, bits)
#define _mm_cvtsi32_si128(bits) (bits)
#define _mm512_mask_sub_epi64(old, lanes, left, right) \
    _mm512_mask_mov_epi64(old, lanes, (left) - (right))
#define _mm512_mask_xor_epi64(old, lanes, left, right) \
    _mm512_mask_mov_epi64(old, lanes, (left) ^ (right))
#define _mm512_testn_epi64_mask(left, right) ((__mmask8)~_mm512_test_epi64_mask(left, right))
#define _mm512_permutexvar_epi64(places, value) _mm512_permutex2var_epi64(value, places, value)
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

#define held(value) (value)
#define wipe_registers() ((void)0)

#endif
