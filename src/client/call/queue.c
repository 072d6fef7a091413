/* Lets a call wait in a node's queue for Argon2id.
 *
 * The node reports progress on the connection of the request. Answers to pings would not do,
 * because they show neither that the queue moves nor that this connection works. A node of an older
 * release reports nothing, so its calls keep their time-out. */
#include "client/call/call_private.h"

/* Returns 0 if the node has reported no progress since the attempt began. */
static uint64_t progress_of(const struct attempt *attempt)
{
    uint64_t progress_ms = shared_channel_signs(attempt->exchange).progress_ms;

    return progress_ms >= attempt->begun_ns / 1000000u ? progress_ms : 0;
}

/* Only the time until the last report counts. A call that is repeated because there is no majority
 * therefore still ends. */
void call_follow_queue(struct call *call)
{
    for (size_t i = 0; i < call->attempt_count && call->queue_ms > 0; i++) {
        uint64_t begun_ms = call->attempts[i].begun_ns / 1000000u;
        uint64_t from_ms = call->queued_ms > begun_ms ? call->queued_ms : begun_ms;
        uint64_t progress_ms = progress_of(&call->attempts[i]);

        if (progress_ms > from_ms) {
            unsigned waited_ms = progress_ms - from_ms < call->queue_ms
                                     ? (unsigned)(progress_ms - from_ms)
                                     : call->queue_ms;

            call->deadline_ms += waited_ms;
            call->queue_ms -= waited_ms;
            call->queued_ms = progress_ms;
        }
    }
}

bool call_is_queued(const struct call *call, uint64_t now_ms)
{
    for (size_t i = 0; i < call->attempt_count && call->queue_ms > 0; i++) {
        uint64_t progress_ms = progress_of(&call->attempts[i]);

        if (progress_ms != 0 && now_ms < progress_ms + CALL_QUEUE_SILENT_MS) {
            return true;
        }
    }
    return false;
}
