/* The RSA operations of the AVX-512 kernel for keys of 3072 bits, with emulated instructions. */
#include "tests/emulated/avx512.h"

#define RSA8_BITS 3072
#define RSA8_SIZE rsa8_emulated_3072
#include "crypto/avx512/rsa8_math.h"
#include "crypto/lanes/rsa8_size.h"
