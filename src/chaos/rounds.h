/* Chooses the faults of random rounds. The same seed and plan always give the same faults.
 * Thread: any. */
#ifndef QH_CHAOS_ROUNDS_H
#define QH_CHAOS_ROUNDS_H

#include "chaos/plan.h"

/* Return the fault of round @index, counted from 0. A round does not depend on earlier rounds. */
struct fault rounds_fault(const struct plan *plan, unsigned seed, unsigned index);

#endif
