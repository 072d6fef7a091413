/* Recognises a client that sends one request directly after the other. */
#include "node/port/busy_poll.h"

void busy_poll_request(struct busy_poll *busy_poll, uintptr_t source)
{
    if (source != busy_poll->source) {
        busy_poll->source = source;
        busy_poll->streak = 0;
    }
    busy_poll->requests++;
}

bool busy_poll_turn(struct busy_poll *busy_poll, bool answered, uint64_t now_ns)
{
    unsigned requests = busy_poll->requests;

    busy_poll->requests = 0;
    if (busy_poll->until_ns != 0) {
        bool in_time = now_ns < busy_poll->until_ns;

        if (requests == 0 && in_time) {
            return true;
        }
        spin_end(&busy_poll->spin, in_time);
        busy_poll->until_ns = 0;
    }
    if (requests == 0) {
        return false;
    }
    if (requests > 1 || !answered) {
        busy_poll->streak = 0;
    } else if (busy_poll->streak < BUSY_POLL_STREAK) {
        busy_poll->streak++;
    }
    if (busy_poll->streak == BUSY_POLL_STREAK && spin_begin(&busy_poll->spin)) {
        busy_poll->until_ns = now_ns + BUSY_POLL_NS;
    }
    return busy_poll->until_ns != 0;
}
