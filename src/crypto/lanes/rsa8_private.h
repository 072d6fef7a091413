/* Shared by rsa8.c and the files for each kernel and key size. batch/rsa.c uses RSA8_STACK_SIZE().
 */
#ifndef QH_CRYPTO_LANES_RSA8_PRIVATE_H
#define QH_CRYPTO_LANES_RSA8_PRIVATE_H

#include <openssl/bn.h>

#include "crypto/lanes/rsa8.h"

/* The most bytes of stack that run() and the functions below it use, according to gcc
 * -fstack-usage. */
#define RSA8_STACK_SIZE(bits) ((bits)*48u)

#define RSA8_NUMBERS_SIZE_MAX (19u << 10) /* bytes */

struct rsa8_parts {
    const BIGNUM *n, *p, *q, *dp, *dq, *q_inverse;
};

/* The operations for keys of one size. Each key has @numbers_size bytes of memory for its
 * numbers. */
struct rsa8_size {
    unsigned bits;
    size_t numbers_size;
    /* For tests: where p is in the numbers, and dp with dq behind it, in 64-bit words. */
    size_t prime_place, exponent_place;
    bool (*prepare)(const struct rsa8_parts *parts, void *ret_numbers, BN_CTX *ctx);
    bool (*is_worn)(const void *numbers);                       /* needs new blinding */
    bool (*renew)(void *numbers, const BIGNUM *n, BN_CTX *ctx); /* its blinding */
    unsigned (*run)(const struct rsa8_job *jobs, unsigned count);
};

const struct rsa8_size *rsa8_key_size(const struct rsa8_key *key);
void *rsa8_key_numbers(struct rsa8_key *key);

#endif
