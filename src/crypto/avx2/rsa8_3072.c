/* RSA private-key operations with AVX2, for keys of 3072 bits. */
#define RSA8_BITS 3072
#define RSA8_SIZE rsa8_avx2_3072
#include "crypto/avx2/rsa8_math.h"
#include "crypto/lanes/rsa8_size.h"
