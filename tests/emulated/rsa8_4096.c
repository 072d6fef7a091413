/* The RSA operations of the AVX-512 kernel for keys of 4096 bits, with emulated instructions. */
#include "tests/emulated/avx512.h"

#define RSA8_BITS 4096
#define RSA8_SIZE rsa8_emulated_4096
#include "crypto/avx512/rsa8_math.h"
#include "crypto/lanes/rsa8_size.h"
