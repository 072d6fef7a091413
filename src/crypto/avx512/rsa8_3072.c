/* RSA private-key operations, eight at a time, for keys of 3072 bits. */
#define RSA8_BITS 3072
#define RSA8_SIZE rsa8_3072
#include "crypto/avx512/rsa8_size.h"
