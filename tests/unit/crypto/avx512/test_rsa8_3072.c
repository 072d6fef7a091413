/* Tests the arithmetic of the AVX-512 IFMA kernel for keys of 3072 bits. */
#define RSA8_BITS 3072
#include "crypto/avx512/rsa8_math.h"
#include "tests/unit/fixture/rsa8_math_cases.h"

TEST_MAIN()
{
    return __builtin_cpu_supports("avx512ifma") ? test_main(make_suite(ALL_ROUNDS))
                                                : skip_cases("AVX-512 IFMA");
}
