/* A token bucket behind a list of the recent lines. */
#include "client/core/notice_limit.h"

/* FNV-1a. A collision only leaves out a line. */
static uint64_t hash_of(const char *line)
{
    uint64_t hash = 0xcbf29ce484222325u;

    for (; *line != '\0'; line++) {
        hash = (hash ^ (unsigned char)*line) * 0x100000001b3u;
    }
    return hash;
}

bool notice_limit_admit(struct notice_limit *limit, const char *line, uint64_t now_ms)
{
    uint64_t full_ms = (limit->full_ms > now_ms ? limit->full_ms : now_ms) + NOTICE_LIMIT_EVERY_MS;
    uint64_t hash = hash_of(line);

    for (unsigned i = 0; i < NOTICE_LIMIT_RECENT; i++) {
        if (limit->recent[i].hash == hash && now_ms < limit->recent[i].until_ms) {
            return false;
        }
    }
    if (full_ms - now_ms > NOTICE_LIMIT_BURST * NOTICE_LIMIT_EVERY_MS) {
        return false;
    }
    limit->full_ms = full_ms;
    limit->recent[limit->oldest].hash = hash;
    limit->recent[limit->oldest].until_ms = now_ms + NOTICE_LIMIT_REPEAT_MS;
    limit->oldest = (limit->oldest + 1u) % NOTICE_LIMIT_RECENT;
    return true;
}
