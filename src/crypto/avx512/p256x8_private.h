/* Shared by the files that implement p256x8.h, and their tests. */
#ifndef QH_CRYPTO_AVX512_P256X8_PRIVATE_H
#define QH_CRYPTO_AVX512_P256X8_PRIVATE_H

#include <stdint.h>

#include "crypto/avx512/p256x8.h"

#define P256X8_DIGITS 5 /* of 52 bits, for four times the modulus */

/* Entry e of row w is (2e + 1) * 2^(P256X8_WINDOW * w) times the generator: the digits of x, then
 * those of y, in Montgomery form. */
#define P256X8_WINDOW 6
#define P256X8_ROWS 43 /* for 258 bits */
#define P256X8_ENTRIES 32
extern uint64_t p256x8_table[P256X8_ROWS][2 * P256X8_DIGITS][P256X8_ENTRIES];

/* Size of the number from which a nonce is made. It has 256 bits more than the nonce, so that after
 * the reduction modulo the order no nonce is noticeably more probable than another. */
#define P256X8_SEED_SIZE 64u

/* p256x8_run() with these numbers. */
unsigned p256x8_sign(const struct p256x8_job *jobs, const uint8_t (*seeds)[P256X8_SEED_SIZE],
                     unsigned count);

/* The most bytes of stack that p256x8_run() and the functions below it use, according to gcc
 * -fstack-usage. */
#define P256X8_STACK_SIZE (22u << 10)

#endif
