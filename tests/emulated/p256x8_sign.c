/* The P-256 signatures of the AVX-512 kernel, with emulated instructions. */
#include "tests/emulated/avx512.h"

#define p256x8_sign_avx512 p256x8_sign_emulated
#include "crypto/avx512/p256x8_sign.c" /* NOLINT(bugprone-suspicious-include) */
