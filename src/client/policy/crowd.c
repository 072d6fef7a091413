/* Recognizes a crowd of clients by the time of a handle's first answer. */
#include "client/policy/crowd.h"

void crowd_answered(struct crowd *crowd, uint64_t begun_ms, uint64_t now_ms)
{
    uint64_t took_ms = now_ms - begun_ms, wait_ms = CROWD_FACTOR * took_ms;

    /* Once a node has answered, a slow one is only a slow node. */
    if (!crowd->answered && took_ms > CROWD_SLOW_MS) {
        crowd->calm_ms = now_ms + (wait_ms < CROWD_MAX_MS ? wait_ms : CROWD_MAX_MS);
    }
    crowd->answered = true;
}

void crowd_count(struct crowd *crowd, size_t accepted)
{
    crowd->in_line = !crowd->answered && accepted > 0;
}

bool crowd_holds_back(const struct crowd *crowd, uint64_t now_ms)
{
    return now_ms < crowd->calm_ms;
}
