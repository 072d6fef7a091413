/* Tests the arithmetic for keys of 2048 bits. */
#define RSA8_BITS 2048
#include "tests/unit/crypto/avx512/rsa8_math_cases.h"

TEST_MAIN()
{
    return run_cases();
}
