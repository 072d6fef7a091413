/* RSA private-key operations with AVX-512 IFMA, for keys of 3072 bits. */
#define RSA8_BITS 3072
#define RSA8_SIZE rsa8_avx512_3072
#include "crypto/avx512/rsa8_math.h"
#include "crypto/lanes/rsa8_size.h"
