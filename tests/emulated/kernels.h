/* Lets tests choose the kernel of batches. Link with libqh-emulated.a and $(EMULATED_WRAPS).
 *
 * The tested kernels are those that the processor can run. If AVX-512 IFMA is not among them, its
 * source with emulated instructions is the last one. A build without optimisation has none. */
#ifndef QH_TESTS_EMULATED_KERNELS_H
#define QH_TESTS_EMULATED_KERNELS_H

#include "crypto/lanes/kernel.h"

/* The tested kernel of this @index, or NULL. */
const struct kernel *kernels_tested(unsigned index);
/* The tested kernel that signs with P-256, or NULL. */
const struct kernel *kernels_with_p256(void);

/* Make @kernel the only one that the product finds. With NULL it finds none. */
void kernels_use(const struct kernel *kernel);
/* Is the kernel in use emulated? It is much slower, and has other stack frames. */
bool kernels_are_emulated(void);

/* Say why there is no tested kernel, and return TEST_SKIPPED. */
int kernels_skip(void);

#endif
