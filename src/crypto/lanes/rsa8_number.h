/* Converts large numbers to and from the digits that a kernel computes with, lowest digit first.
 * The time depends on the sizes only. Thread: any. */
#ifndef QH_CRYPTO_LANES_RSA8_NUMBER_H
#define QH_CRYPTO_LANES_RSA8_NUMBER_H

#include <openssl/bn.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RSA8_WORDS_MAX 65u /* 64-bit words of four times the largest modulus */

/* The form of a number. */
struct rsa8_digits {
    unsigned count;
    unsigned bits; /* of each, below 64 */
};

/* Convert between digits and @size bytes, highest first. @size is a multiple of 8. */
void rsa8_number_read(const uint8_t *bytes, size_t size, uint64_t *ret_digits,
                      struct rsa8_digits form);
void rsa8_number_write(const uint64_t *digits, struct rsa8_digits form, uint8_t *ret_bytes,
                       size_t size);

/* Returns false if @number does not fit, or if there is no memory. */
bool rsa8_number_of(const BIGNUM *number, uint64_t *ret_digits, struct rsa8_digits form);
/* The same for @number * 2^@shift mod @modulus. */
bool rsa8_number_shifted(const BIGNUM *number, unsigned shift, const BIGNUM *modulus, BN_CTX *ctx,
                         uint64_t *ret_digits, struct rsa8_digits form);

#endif
