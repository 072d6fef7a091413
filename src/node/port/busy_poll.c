/* Recognises a client that sends one request directly after the other. */
#include "node/port/busy_poll.h"

void lookout_request(struct lookout *lookout, uintptr_t source)
{
    if (source != lookout->source) {
        lookout->source = source;
        lookout->streak = 0;
    }
    lookout->requests++;
}

bool lookout_turn(struct lookout *lookout, bool answered, uint64_t now_ns)
{
    unsigned requests = lookout->requests;

    lookout->requests = 0;
    if (lookout->until_ns != 0) {
        bool in_time = now_ns < lookout->until_ns;

        if (requests == 0 && in_time) {
            return true;
        }
        spin_end(&lookout->spin, in_time);
        lookout->until_ns = 0;
    }
    if (requests == 0) {
        return false;
    }
    if (requests > 1 || !answered) {
        lookout->streak = 0;
    } else if (lookout->streak < LOOKOUT_STREAK) {
        lookout->streak++;
    }
    if (lookout->streak == LOOKOUT_STREAK && spin_begin(&lookout->spin)) {
        lookout->until_ns = now_ns + LOOKOUT_NS;
    }
    return lookout->until_ns != 0;
}
