/* The instructions of AVX-512 IFMA in plain C, one lane after the other. */
#include "tests/emulated/avx512.h"

#include "base/assert.h"

#define EACH_LANE _Pragma("GCC unroll 8") for (unsigned i = 0; i < 8; i++)
#define LOW_52 ((UINT64_C(1) << 52) - 1)

/* The sanitizers check the kernel. Here they would only cost time. */
#define UNCHECKED __attribute__((no_sanitize("address", "undefined")))

UNCHECKED __m512i _mm512_set1_epi64(long long value)
{
    return (__m512i){0} + (uint64_t)value;
}

UNCHECKED __m512i _mm512_madd52lo_epu64(__m512i sum, __m512i left, __m512i right)
{
    return sum + (left * right & LOW_52);
}

UNCHECKED __m512i _mm512_madd52hi_epu64(__m512i sum, __m512i left, __m512i right)
{
    __m512i high;

    EACH_LANE
    {
        high[i] = (uint64_t)((unsigned __int128)(left[i] & LOW_52) * (right[i] << 12) >> 64);
    }
    return sum + high;
}

UNCHECKED __m512i _mm512_sllv_epi64(__m512i value, __m512i bits)
{
    EACH_LANE
    {
        value[i] = bits[i] < 64 ? value[i] << bits[i] : 0;
    }
    return value;
}

UNCHECKED __m512i _mm512_srlv_epi64(__m512i value, __m512i bits)
{
    EACH_LANE
    {
        value[i] = bits[i] < 64 ? value[i] >> bits[i] : 0;
    }
    return value;
}

UNCHECKED __m512i _mm512_srai_epi64(__m512i value, unsigned bits)
{
    EACH_LANE
    {
        value[i] = (uint64_t)((int64_t)value[i] >> (bits < 64 ? bits : 63));
    }
    return value;
}

/* Three bits, with that of @first as the highest, are the number of a bit of @table. */
UNCHECKED __m512i _mm512_ternarylogic_epi64(__m512i first, __m512i second, __m512i third, int table)
{
    __m512i result = {0};

    for (int row = 0; row < 8; row++) {
        if ((table >> row & 1) != 0) {
            result |= ((row & 4) != 0 ? first : ~first) & ((row & 2) != 0 ? second : ~second) &
                      ((row & 1) != 0 ? third : ~third);
        }
    }
    return result;
}

UNCHECKED __m512i _mm512_mask_mov_epi64(__m512i old, __mmask8 lanes, __m512i value)
{
    EACH_LANE
    {
        value[i] = (lanes >> i & 1) != 0 ? value[i] : old[i];
    }
    return value;
}

UNCHECKED __m512i _mm512_permutex2var_epi64(__m512i low, __m512i places, __m512i high)
{
    EACH_LANE
    {
        places[i] = (places[i] & 8) != 0 ? high[places[i] & 7] : low[places[i] & 7];
    }
    return places;
}

/* Two bits of @places choose each pair of lanes. The lower half comes from @low. */
UNCHECKED __m512i _mm512_shuffle_i64x2(__m512i low, __m512i high, int places)
{
    __m512i result;

    EACH_LANE
    {
        unsigned from = ((unsigned)places >> (i / 2 * 2) & 3) * 2 + i % 2;

        result[i] = i < 4 ? low[from] : high[from];
    }
    return result;
}

UNCHECKED __mmask8 _mm512_test_epi64_mask(__m512i left, __m512i right)
{
    unsigned lanes = 0;

    EACH_LANE
    {
        lanes |= (unsigned)((left[i] & right[i]) != 0) << i;
    }
    return (__mmask8)lanes;
}

__m512i _mm512_load_si512(const void *aligned)
{
    QH_ASSERT((uintptr_t)aligned % 64 == 0);
    return _mm512_loadu_si512(aligned);
}

__m512i _mm512_loadu_si512(const void *memory)
{
    __m512i value;

    memcpy(&value, memory, sizeof value);
    return value;
}

void _mm512_storeu_si512(void *memory, __m512i value)
{
    memcpy(memory, &value, sizeof value);
}
