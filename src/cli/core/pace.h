/* Lets a command that stores many objects wait for a busy cluster, instead of failing halfway:
 *
 *     struct pace pace = {0};
 *
 *     do {
 *         err = quadhsm_create(...);
 *     } while (pace_waits(&pace, err));
 *
 * Thread: one. */
#ifndef QH_CLI_CORE_PACE_H
#define QH_CLI_CORE_PACE_H

#include <stdbool.h>

#define PACE_PAUSE_MAX_MS 2000u
#define PACE_WAIT_MAX_MS 600000u /* of all pauses for one call */

struct pace {
    unsigned waited_ms;
};

/* If @err is a refusal for overload, which means that nothing was done, pause as the nodes ask and
 * return true. The first pause of the process is announced on the standard error. */
bool pace_waits(struct pace *pace, int err);

#endif
