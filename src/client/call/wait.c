/* Waits for the attempts of a call, and for its timers. */
#include "base/number.h"
#include "base/os/thread.h"
#include "client/call/call_private.h"

/* Return the next time at which the call must act even if no node answers. */
static uint64_t next_timer_ms(const struct call *call, uint64_t now_ms)
{
    uint64_t until_ms = call->deadline_ms + (now_ms < call->deadline_ms ? 0 : call->work_ms);

    if (until_ms <= now_ms && call_is_queued(call, now_ms)) {
        until_ms = now_ms + CALL_QUEUE_LOOK_MS;
    }
    until_ms = number_min(until_ms, number_min(call->hedge_at_ms, call->look_at_ms));
    return number_min(until_ms, number_min(call->behind_at_ms, call->retry_at_ms));
}

/* Handle the attempt at @index. Returns false if it is still under way. */
static bool advance(struct call *call, size_t index)
{
    switch (atomic_load(&call->attempts[index].exchange->state)) {
    case EXCHANGE_ANSWERED:
        call_take_answer(call, index);
        return true;
    case EXCHANGE_FAILED:
        call_take_failure(call, index);
        return true;
    default:
        return false;
    }
}

void call_wait(struct call *call, uint64_t now_ms)
{
    struct exchange *exchanges[CALL_ATTEMPTS_MAX];
    size_t count = call->attempt_count;
    uint64_t until_ms = next_timer_ms(call, now_ms);

    if (count == 0) {
        if (until_ms > now_ms) {
            thread_sleep_us((until_ms - now_ms) * 1000u);
        }
        return;
    }
    for (size_t i = 0; i < count; i++) {
        exchanges[i] = call->attempts[i].exchange;
    }
    shared_channel_wait(exchanges, count, until_ms);
    /* Iterate backwards, because a finished attempt leaves the list. Try the next node only after
     * the loop, because another attempt may have the answer. */
    for (size_t i = count; i-- > 0 && call->state != CALL_ENDED;) {
        if (advance(call, i) && call->state == CALL_WAITING) {
            call_move(call, CALL_TRYING);
        }
    }
}
