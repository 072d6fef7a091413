/* RSA private-key operations, eight at a time, for keys of 2048 bits. */
#define RSA8_BITS 2048
#define RSA8_SIZE rsa8_2048
#include "crypto/avx512/rsa8_size.h"
