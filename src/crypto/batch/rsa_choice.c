/* Times the kernel beside OpenSSL, and finds the cheapest way to divide operations between them. */
#include "crypto/batch/rsa_choice.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/number.h"
#include "crypto/batch/self_test.h"
#include "crypto/key/key_private.h"
#include "crypto/lanes/kernel.h"
#include "crypto/lanes/rsa8.h"
#include "crypto/mech/check.h"

#define NUMBER_SIZE_MAX 512u /* bytes of the largest modulus */
#define OPENSSL_COST 1000u   /* of one operation; the costs of passes are relative to it */
/* A round omits two costs: each result of OpenSSL travels alone, and OpenSSL renews its blinding
 * more often. A batch pays this margin only once, so noise does not end batches in a near tie. */
#define MARGIN_COST 100u

unsigned rsa_choice_lanes(void)
{
    const struct kernel *kernel = kernel_usable(0);

    return kernel != NULL ? kernel->rsa_lanes : 0;
}

/* ---- Measuring. A time of 0 stands for a failure. */

static const uint8_t input[NUMBER_SIZE_MAX] = {1, 2, 3};

static uint64_t time_openssl(struct key *key, uint64_t (*clock_ns)(void))
{
    const struct mech_params params = {.type = CKM_RSA_PKCS};
    uint8_t output[NUMBER_SIZE_MAX];
    uint64_t began_ns = clock_ns();
    size_t size;
    enum qh_err err =
        mech_sign(key, &params, (struct bytes){input, 32}, output, sizeof output, &size);

    return err == QH_OK ? clock_ns() - began_ns : 0;
}

static uint64_t time_pass(struct rsa8_key *numbers, unsigned count, uint64_t (*clock_ns)(void))
{
    uint8_t output[NUMBER_SIZE_MAX];
    struct rsa8_job jobs[RSA8_JOBS_MAX];
    uint64_t began_ns;

    for (unsigned i = 0; i < count; i++) {
        jobs[i] = (struct rsa8_job){numbers, input, output};
    }
    if (!rsa8_key_renew(numbers)) {
        return 0;
    }
    began_ns = clock_ns();
    if (rsa8_run(jobs, count) != (1u << count) - 1) {
        mech_check_count_wrong();
        return 0;
    }
    return clock_ns() - began_ns;
}

bool rsa_choice_measure(unsigned bits, uint64_t (*clock_ns)(void),
                        struct rsa_choice_round *ret_round)
{
    struct key *key = self_test_open_rsa(bits);
    struct rsa_choice_round round = {0};
    struct rsa8_key *numbers = NULL;

    if (key != NULL && rsa8_key_new(key->pkey, &numbers) == QH_OK) {
        /* The key must cost as much as one in long use. OpenSSL sets up its blinding in the first
         * operation, and only a new key gets our check in addition to that of OpenSSL. */
        (void)time_openssl(key, clock_ns);
        key->checked = MECH_CHECK_ROUNDS;
        round.openssl_ns = time_openssl(key, clock_ns);
        (void)time_pass(numbers, 1, clock_ns); /* fills the caches */
        round.half_ns = time_pass(numbers, rsa_choice_lanes() / 2, clock_ns);
        round.full_ns = time_pass(numbers, rsa_choice_lanes(), clock_ns);
    }
    rsa8_key_free(numbers);
    key_free(key);
    if (round.openssl_ns == 0 || round.half_ns == 0 || round.full_ns == 0) {
        return false;
    }
    *ret_round = round;
    return true;
}

/* ---- Choosing. */

bool rsa_choice_add(struct rsa_choice *choice, struct rsa_choice_round round)
{
    QH_ASSERT(round.openssl_ns > 0);
    choice->rounds[choice->count++ % RSA_CHOICE_ROUNDS_MAX] = round;
    return choice->count >= RSA_CHOICE_ROUNDS_MIN;
}

/* The speed of a shared machine drifts, so a time is compared only within its round. The median
 * then discards the rounds that were disturbed. */
static uint64_t pass_cost(const struct rsa_choice *choice, bool full)
{
    size_t count = (size_t)number_min(choice->count, RSA_CHOICE_ROUNDS_MAX);
    uint64_t costs[RSA_CHOICE_ROUNDS_MAX];

    QH_ASSERT(count >= RSA_CHOICE_ROUNDS_MIN);
    for (size_t i = 0; i < count; i++) {
        const struct rsa_choice_round *round = &choice->rounds[i];

        costs[i] = (full ? round->full_ns : round->half_ns) * OPENSSL_COST / round->openssl_ns;
    }
    qsort(costs, count, sizeof costs[0], number_compare);
    return costs[count / 2];
}

unsigned rsa_choice_batched(const struct rsa_choice *choice, unsigned lanes, unsigned count)
{
    uint64_t half = pass_cost(choice, false), full = pass_cost(choice, true);
    uint64_t least = (uint64_t)count * (OPENSSL_COST + MARGIN_COST);
    unsigned best = 0;

    QH_ASSERT(lanes > 0);
    for (unsigned batched = 1; batched <= count; batched++) {
        unsigned earlier_passes = (batched - 1) / lanes, last = batched - earlier_passes * lanes;
        uint64_t cost = earlier_passes * full + (last <= lanes / 2 ? half : full) + MARGIN_COST +
                        (uint64_t)(count - batched) * (OPENSSL_COST + MARGIN_COST);

        if (cost < least) {
            least = cost;
            best = batched;
        }
    }
    return best;
}
