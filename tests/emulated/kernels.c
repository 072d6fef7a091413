/* The kernel with emulated instructions, and the choice of a kernel by tests. */
#include "tests/emulated/kernels.h"

#include <stdio.h>

#include "tests/lib/test.h"

extern const struct rsa8_size rsa8_emulated_2048, rsa8_emulated_3072, rsa8_emulated_4096;
kernel_sign_p256 p256x8_sign_emulated;
__typeof__(kernel_usable) __real_kernel_usable;
TEST_WRAPS(kernel_usable);

#ifdef __OPTIMIZE__
#define IS_OPTIMISED true
#else
#define IS_OPTIMISED false
#endif

static const struct kernel emulated = {
    .name = "emulated",
    .rsa = {&rsa8_emulated_2048, &rsa8_emulated_3072, &rsa8_emulated_4096},
    .rsa_lanes = 8,
    .rsa_pays_alone = true,
    .sign_p256 = p256x8_sign_emulated,
};

static _Atomic bool is_chosen;
static const struct kernel *_Atomic chosen;

const struct kernel *__wrap_kernel_usable(unsigned rank)
{
    if (!is_chosen) {
        return __real_kernel_usable(rank);
    }
    return rank == 0 ? chosen : NULL;
}

const struct kernel *kernels_with_p256(void)
{
    const struct kernel *best = __real_kernel_usable(0);

    if (best != NULL && best->sign_p256 != NULL) {
        return best;
    }
    return best != NULL || IS_OPTIMISED ? &emulated : NULL;
}

const struct kernel *kernels_tested(unsigned index)
{
    const struct kernel *kernel = __real_kernel_usable(index);
    bool is_next = kernel == NULL && (index == 0 || __real_kernel_usable(index - 1) != NULL);

    return is_next && kernels_with_p256() == &emulated ? &emulated : kernel;
}

void kernels_use(const struct kernel *kernel)
{
    chosen = kernel;
    is_chosen = true;
}

bool kernels_are_emulated(void)
{
    return chosen == &emulated;
}

int kernels_skip(void)
{
    (void)puts("skipped: a build without optimisation has no batches");
    return TEST_SKIPPED;
}
