/* Random rounds of faults. See rounds.h. */
#include "chaos/rounds.h"

#include <string.h>

#include "history/splitmix.h"

/* Draw a host that belongs to @target and is not the node @except. Returns NULL if there is none.
 */
static const struct plan_host *draw_host(const struct plan *plan, const char *target,
                                         const char *except, uint64_t *state)
{
    const struct plan_host *hosts[NODES_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < plan->host_count; i++) {
        if (plan_hits(&plan->hosts[i], target) && strcmp(plan->hosts[i].node, except) != 0) {
            hosts[count++] = &plan->hosts[i];
        }
    }
    return count > 0 ? hosts[splitmix_next(state) % count] : NULL;
}

/* Draw a node of the target and any other node. A role as the target stays as it is. */
static void draw_link(const struct plan *plan, struct fault *fault, uint64_t *state)
{
    const struct plan_host *near = draw_host(plan, fault->target, "", state);
    const struct plan_host *far = near != NULL ? draw_host(plan, "all", near->node, state) : NULL;

    if (far != NULL) {
        memcpy(fault->target, near->node, sizeof(fault->target));
        memcpy(fault->to, far->node, sizeof(fault->to));
    }
}

struct fault rounds_fault(const struct plan *plan, unsigned seed, unsigned index)
{
    const struct plan_random *random = &plan->random;
    uint64_t state = ((uint64_t)seed << 32) | index;
    struct fault fault = fault_default(random->kinds[splitmix_next(&state) % random->kind_count]);
    uint32_t durations = random->duration_max_s - random->duration_min_s + 1;

    memcpy(fault.target, random->targets[splitmix_next(&state) % random->target_count],
           sizeof(fault.target));
    if (fault.duration_s > 0) {
        fault.duration_s = random->duration_min_s + (uint32_t)(splitmix_next(&state) % durations);
        if (random->long_every > 0 && (index + 1) % random->long_every == 0) {
            fault.duration_s = random->long_s;
        }
    }
    if (fault.kind == FAULT_CUT_LINK) {
        draw_link(plan, &fault, &state);
    } else if (random->clients && fault_is_network(fault.kind)) {
        fault.clients = splitmix_next(&state) % 2 == 0;
    }
    fault.draw = 1 + (uint32_t)(splitmix_next(&state) % UINT32_MAX);
    fault.allow_loss = random->allow_loss && fault_loses_changes(fault.kind);
    fault.pause_s = random->pause_s;
    return fault;
}
