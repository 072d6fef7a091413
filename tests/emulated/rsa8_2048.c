/* The RSA operations of the AVX-512 kernel for keys of 2048 bits, with emulated instructions. */
#include "tests/emulated/avx512.h"

#define RSA8_BITS 2048
#define RSA8_SIZE rsa8_emulated_2048
#include "crypto/avx512/rsa8_math.h"
#include "crypto/lanes/rsa8_size.h"
