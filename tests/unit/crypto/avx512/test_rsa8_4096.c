/* Tests the arithmetic for keys of 4096 bits. */
#define RSA8_BITS 4096
#include "tests/unit/crypto/avx512/rsa8_math_cases.h"

TEST_MAIN()
{
    return run_cases();
}
