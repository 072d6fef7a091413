/* Pauses between the tries of a call that a busy cluster refuses. See pace.h. */
#include "cli/core/pace.h"

#include <stdio.h>

#include "base/number.h"
#include "base/os/thread.h"
#include "client/quadhsm.h"

bool pace_waits(struct pace *pace, int err)
{
    static bool announced;
    unsigned pause_ms = (unsigned)number_min(quadhsm_error_retry_after_ms(), PACE_PAUSE_MAX_MS);

    if (err != QUADHSM_EBUSY || pause_ms == 0 || pace->waited_ms >= PACE_WAIT_MAX_MS) {
        return false;
    }
    if (!announced) {
        announced = true;
        (void)fputs("quadhsm: the cluster is busy, so this command slows down\n", stderr);
    }
    thread_sleep_us(1000ull * pause_ms);
    pace->waited_ms += pause_ms;
    return true;
}
