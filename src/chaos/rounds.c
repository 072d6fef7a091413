/* Random rounds of faults. See rounds.h. */
#include "chaos/rounds.h"

#include <string.h>

#include "history/splitmix.h"

struct fault rounds_fault(const struct plan_random *random, unsigned seed, unsigned index)
{
    uint64_t state = ((uint64_t)seed << 32) | index;
    struct fault fault = fault_default(random->kinds[splitmix_next(&state) % random->kind_count]);

    memcpy(fault.target, random->targets[splitmix_next(&state) % random->target_count],
           sizeof(fault.target));
    if (fault.duration_s > 0) {
        fault.duration_s = 1 + (uint32_t)(splitmix_next(&state) % random->duration_max_s);
    }
    fault.pause_s = random->pause_s;
    return fault;
}
