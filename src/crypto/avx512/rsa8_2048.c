/* RSA private-key operations with AVX-512 IFMA, for keys of 2048 bits. */
#define RSA8_BITS 2048
#define RSA8_SIZE rsa8_avx512_2048
#include "crypto/avx512/rsa8_math.h"
#include "crypto/lanes/rsa8_size.h"
