/* Schedules the measurements of RSA batches, and passes their outcome to the workers. */
#include "node/object/batch_plan.h"

#include <inttypes.h>
#include <stdatomic.h>

#include "base/assert.h"
#include "base/log.h"
#include "crypto/batch/rsa_choice.h"
#include "crypto/lanes/kernel.h"
#include "crypto/lanes/rsa8.h"

static struct plan {
    const unsigned bits;
    /* Workers share these fields. Any mix of old and new numbers is a valid plan. */
    _Atomic bool used; /* since the last round */
    _Atomic bool measured;
    _Atomic unsigned batched[RSA8_JOBS_MAX + 1]; /* by the number of operations */
    /* The measuring thread owns the rest. */
    struct rsa_choice choice;
    unsigned attempts;
    uint64_t due_ms;
} plans[KERNEL_RSA_SIZES] = {{.bits = 2048}, {.bits = 3072}, {.bits = 4096}};

unsigned batch_plan_batched(unsigned bits, unsigned count)
{
    QH_ASSERT(count <= RSA8_JOBS_MAX);
    for (struct plan *plan = plans; plan < plans + KERNEL_RSA_SIZES; plan++) {
        if (plan->bits != bits) {
            continue;
        }
        atomic_store(&plan->used, true);
        if (atomic_load(&plan->measured)) {
            return atomic_load(&plan->batched[count]);
        }
        return rsa8_pays(bits, count) ? count : 0;
    }
    return 0;
}

static void measure(struct plan *plan, uint64_t (*clock_ns)(void))
{
    unsigned lanes = rsa_choice_lanes();
    struct rsa_choice_round round;

    if (!rsa_choice_measure(plan->bits, clock_ns, &round)) {
        return;
    }
    log_debug("measured RSA: bits=%u openssl_us=%" PRIu64 " batch_of_%u_us=%" PRIu64
              " batch_of_%u_us=%" PRIu64,
              plan->bits, round.openssl_ns / 1000u, lanes / 2, round.half_ns / 1000u, lanes,
              round.full_ns / 1000u);
    if (rsa_choice_add(&plan->choice, round)) {
        for (unsigned count = 1; count <= RSA8_JOBS_MAX; count++) {
            atomic_store(&plan->batched[count], rsa_choice_batched(&plan->choice, lanes, count));
        }
        atomic_store(&plan->measured, true);
    }
}

void batch_plan_measure(uint64_t now_ms, uint64_t (*clock_ns)(void))
{
    for (struct plan *plan = plans; plan < plans + KERNEL_RSA_SIZES; plan++) {
        if (now_ms >= plan->due_ms && atomic_exchange(&plan->used, false)) {
            measure(plan, clock_ns);
            if (++plan->attempts >= RSA_CHOICE_ROUNDS_MAX) {
                plan->due_ms = now_ms + BATCH_PLAN_PAUSE_MS;
            }
        }
    }
}
