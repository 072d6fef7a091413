/* Chooses between a batch and OpenSSL for RSA operations, by measured times. The caller provides
 * the clock and keeps the times.
 *
 * A kernel works in passes. A pass takes one constant time for up to half of the lanes, and another
 * for more, so these two times give that of every batch. They are measured with a published test
 * key, so the choice depends on no secret and on no client's data.
 *
 * Thread: any. */
#ifndef QH_CRYPTO_BATCH_RSA_CHOICE_H
#define QH_CRYPTO_BATCH_RSA_CHOICE_H

#include <stdbool.h>
#include <stdint.h>

#define RSA_CHOICE_ROUNDS_MIN 3u
#define RSA_CHOICE_ROUNDS_MAX 9u

/* Three times that were taken directly after each other. None is 0. */
struct rsa_choice_round {
    uint64_t openssl_ns; /* one operation */
    uint64_t half_ns, full_ns;
};

/* The latest rounds for one size of key. It begins as zeros. */
struct rsa_choice {
    uint64_t count; /* of all rounds so far */
    struct rsa_choice_round rounds[RSA_CHOICE_ROUNDS_MAX];
};

/* The lanes of this processor's kernel, or 0 without one. */
unsigned rsa_choice_lanes(void);

/* Measure a round for keys of 2048, 3072 or 4096 @bits. This takes as long as a dozen operations.
 * Returns false if there is no memory or no kernel, if the clock has not advanced, or if a result
 * is wrong. mech_check_wrong_results() counts the last case. */
bool rsa_choice_measure(unsigned bits, uint64_t (*clock_ns)(void),
                        struct rsa_choice_round *ret_round);

/* Add @round in place of the oldest. Returns whether there are enough rounds to choose. */
bool rsa_choice_add(struct rsa_choice *choice, struct rsa_choice_round round);

/* How many of @count operations should a kernel with @lanes compute? OpenSSL gets the others.
 * There must be enough rounds. */
unsigned rsa_choice_batched(const struct rsa_choice *choice, unsigned lanes, unsigned count);

#endif
