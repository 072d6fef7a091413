/* RSA private-key operations with AVX2, for keys of 2048 bits. */
#define RSA8_BITS 2048
#define RSA8_SIZE rsa8_avx2_2048
#include "crypto/avx2/rsa8_math.h"
#include "crypto/lanes/rsa8_size.h"
