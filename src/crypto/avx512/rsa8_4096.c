/* RSA private-key operations, eight at a time, for keys of 4096 bits. */
#define RSA8_BITS 4096
#define RSA8_SIZE rsa8_4096
#include "crypto/avx512/rsa8_size.h"
