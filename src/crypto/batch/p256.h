/* Makes ECDSA signatures with P-256 keys for several callers at once, if the processor can do this
 * faster than one after the other (p256x8.h). The results are equivalent to those of mech_sign();
 * they are not equal, because each ECDSA signature has a new nonce.
 *
 * Thread: a batch belongs to one thread, like the keys that are used with it. */
#ifndef QH_CRYPTO_BATCH_P256_H
#define QH_CRYPTO_BATCH_P256_H

#include "crypto/avx512/p256x8.h"
#include "crypto/batch/rsa.h"

#define MECH_P256_MAX P256X8_JOBS_MAX

#define MECH_P256_LOCKED_SIZE \
    (P256X8_LOCKED_SIZE + 4096u) /* bytes of locked memory, with the stack */

struct mech_p256;

/* Create a batch. This also locks the stack below the caller for mech_p256_run(), so call both at
 * about the same stack depth. Errors: those of p256x8_begin() and secret_new().
 * Owns: mech_p256_free(). */
QH_RESULT mech_p256_new(struct mech_p256 **ret_batch);
void mech_p256_free(struct mech_p256 *batch); /* it must be empty; NULL is allowed */

/* Returns false if the batch is full or cannot make this signature. This includes invalid calls,
 * for which mech_sign() returns the error. The key may be freed before the batch runs. */
bool mech_p256_add(struct mech_p256 *batch, struct key *key, const struct mech_params *params,
                   const struct mech_batch_job *job);
bool mech_p256_is_full(const struct mech_p256 *batch);
/* Make all signatures and call the function of each job. Returns how many signatures failed their
 * check and were made again with OpenSSL: 0 unless the processor is faulty.
 * mech_check_wrong_results() also counts these. */
unsigned mech_p256_run(struct mech_p256 *batch);

#endif
