/* RSA private-key operations with AVX2, for keys of 4096 bits. */
#define RSA8_BITS 4096
#define RSA8_SIZE rsa8_avx2_4096
#include "crypto/avx2/rsa8_math.h"
#include "crypto/lanes/rsa8_size.h"
