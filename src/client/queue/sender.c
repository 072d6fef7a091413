/* Schedules the calls of a queue. sender.h has the drawing. */
#include "client/queue/sender.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/os/wakeup.h"
#include "client/core/error.h"
#include "client/policy/classify.h"
#include "client/policy/portion.h"
#include "client/queue/batch.h"

#define LANE_BATCHES_MAX 128u
#define SWEEP_MS 4u /* between two searches for expired and canceled calls */
/* The longest sleep while calls are pending. A pause of the process shows as a later wake-up. */
#define WAIT_MS 100u
#define NEVER UINT64_MAX

static const struct lane_limits {
    size_t calls;   /* in one batch */
    size_t batches; /* under way */
} lane_limits[PENDING_KINDS] = {
    [PENDING_SYMMETRIC] = {USE_ITEMS_MAX, 64},
    [PENDING_PUBLIC_KEY] = {PORTION_HEAVY_MAX, 64},
    [PENDING_URGENT] = {PORTION_URGENT_HEAVY_MAX, LANE_BATCHES_MAX},
    [PENDING_BULKY] = {1, 16}, /* each has a connection of its own */
    [PENDING_SINGLE] = {1, 16},
    [PENDING_DOUBTED] = {PORTION_HEAVY_MAX, 8},
};

struct lane {
    struct pending_list waiting;
    struct batch *batches;
    size_t batch_count;
    struct window window;
};

struct sender {
    struct quadhsm_token *token;
    struct mailbox *mailbox;
    struct lane lanes[PENDING_KINDS];
    struct pending_list leaving; /* their batches, for another lane */
    uint64_t now_ms;
    uint64_t sweep_ms; /* No call expires before this time. */
    uint64_t swept_ms;
};

static bool is_awaited(const struct sender *sender, const struct pending *pending)
{
    return mailbox_awaits(sender->mailbox, pending->id);
}

static void watch(struct sender *sender, uint64_t end_ms)
{
    sender->sweep_ms =
        number_min(sender->sweep_ms, number_max(end_ms, sender->swept_ms + SWEEP_MS));
}

static void enqueue(struct sender *sender, struct pending_list *calls)
{
    struct pending *pending;

    while ((pending = pending_pop(calls)) != NULL) {
        pending_push(&sender->lanes[pending->kind].waiting, pending);
        watch(sender, pending->end_ms);
    }
}

static void remove_batch(struct lane *lane, struct batch **link)
{
    struct batch *batch = *link;

    *link = batch->next;
    lane->batch_count--;
    batch_close(batch);
    free(batch);
}

/* ---- time ---- */

/* Returns false if a waiting call has a result, or has just got one for its lack of time. */
static bool is_worth_sending(struct sender *sender, const struct lane *lane,
                             struct pending *pending)
{
    const uint64_t left_ms = number_max(pending->end_ms, sender->now_ms) - sender->now_ms;

    if (!is_awaited(sender, pending)) {
        return false;
    }
    if (left_ms > 0 && !window_is_too_late(&lane->window, left_ms, pending->limit_ms)) {
        return true;
    }
    error_clear();
    error_set_detail("the call has waited for %u of its %u ms behind earlier calls of its queue, "
                     "and was not sent; submit fewer calls at once, or give them more time",
                     pending->limit_ms - (unsigned)left_ms, pending->limit_ms);
    error_set_retry_after((unsigned)lane->window.latency_ms);
    batch_fail_call(sender->mailbox, pending, left_ms > 0 ? QH_EBUSY : QH_ETIMEOUT);
    return false;
}

/* Returns false if no call waits for the batch any more. */
static bool sweep_batch(struct sender *sender, struct batch *batch)
{
    bool awaited = false;

    for (struct pending *each = batch->calls.first; each != NULL; each = each->next) {
        if (!is_awaited(sender, each)) {
            continue;
        }
        if (sender->now_ms < each->end_ms) {
            watch(sender, each->end_ms);
            awaited = true;
        } else {
            error_clear();
            error_set_detail("no node has given a result within %u ms", each->limit_ms);
            batch_fail_call(sender->mailbox, each, stepwise_explain_delay(batch->call));
        }
    }
    return awaited;
}

static void sweep_lane(struct sender *sender, struct lane *lane)
{
    for (size_t left = lane->waiting.count; left > 0; left--) {
        struct pending *pending = pending_pop(&lane->waiting);

        if (is_worth_sending(sender, lane, pending)) {
            pending_push(&lane->waiting, pending);
            watch(sender, pending->end_ms);
        } else {
            pending_free(pending);
        }
    }
    for (struct batch **link = &lane->batches; *link != NULL;) {
        if (sweep_batch(sender, *link)) {
            link = &(*link)->next;
        } else {
            remove_batch(lane, link);
        }
    }
}

static void sweep(struct sender *sender)
{
    sender->swept_ms = sender->now_ms;
    sender->sweep_ms = NEVER;
    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        sweep_lane(sender, &sender->lanes[kind]);
    }
}

static void refund_list(const struct sender *sender, struct pending_list *calls, uint64_t pause_ms)
{
    for (struct pending *each = calls->first; each != NULL; each = each->next) {
        each->end_ms = number_min(each->end_ms + pause_ms, sender->now_ms + each->limit_ms);
    }
}

/* As for a blocking call, the time in which the process stood still does not count. */
static void refund(struct sender *sender, uint64_t pause_ms)
{
    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        struct lane *lane = &sender->lanes[kind];

        refund_list(sender, &lane->waiting, pause_ms);
        for (struct batch *batch = lane->batches; batch != NULL; batch = batch->next) {
            refund_list(sender, &batch->calls, pause_ms);
            batch->sent_ms = number_min(batch->sent_ms + pause_ms, sender->now_ms);
        }
    }
}

/* ---- sending ---- */

/* A larger request would need a connection of its own. */
static struct pending_list take_calls(struct sender *sender, struct lane *lane, size_t most)
{
    struct pending_list calls = {0};
    size_t size = 0;

    while (lane->waiting.first != NULL && calls.count < most) {
        struct pending *pending = lane->waiting.first;

        if (calls.count > 0 &&
            (calls.first->single || pending->single || size + pending->size > KIND_BULKY_SIZE)) {
            break;
        }
        if (is_worth_sending(sender, lane, pending_pop(&lane->waiting))) {
            pending_push(&calls, pending);
            size += pending->size;
        } else {
            pending_free(pending);
        }
    }
    return calls;
}

static void send_batch(struct sender *sender, struct lane *lane, struct pending_list calls)
{
    struct batch *batch = calloc(1, sizeof *batch);

    if (batch == NULL) {
        error_clear();
        batch_fail_calls(sender->mailbox, &calls, QH_ENOMEM);
        return;
    }
    batch->next = lane->batches;
    batch->token = sender->token;
    batch->mailbox = sender->mailbox;
    batch->window = &lane->window;
    batch->calls = calls;
    lane->batches = batch;
    lane->batch_count++;
    if (!batch_step(batch, sender->now_ms, &sender->leaving)) {
        remove_batch(lane, &lane->batches);
    }
}

static void send_waiting(struct sender *sender, struct lane *lane, const struct lane_limits *limits)
{
    while (lane->waiting.count > 0 && lane->batch_count < limits->batches &&
           window_is_open(&lane->window)) {
        send_batch(sender, lane, take_calls(sender, lane, limits->calls));
    }
}

static void step_batches(struct sender *sender, struct lane *lane)
{
    for (struct batch **link = &lane->batches; *link != NULL;) {
        if (batch_step(*link, sender->now_ms, &sender->leaving)) {
            link = &(*link)->next;
        } else {
            remove_batch(lane, link);
        }
    }
}

/* ---- the loop ---- */

/* Returns for how long the process has stood still since the last turn began. */
static uint64_t wait_for_work(struct sender *sender)
{
    struct exchange *exchanges[PENDING_KINDS * LANE_BATCHES_MAX * FAILOVER_ATTEMPTS_MAX];
    const int calls_fd = mailbox_calls_fd(sender->mailbox);
    const uint64_t seen_ms = sender->now_ms;
    uint64_t until_ms = sender->leaving.count > 0 ? 0 : sender->sweep_ms;
    size_t count = 0;

    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        for (struct batch *each = sender->lanes[kind].batches; each != NULL; each = each->next) {
            until_ms = number_min(until_ms, seen_ms + WAIT_MS);
            until_ms = number_min(until_ms, stepwise_due_ms(each->call));
            count += stepwise_exchanges(each->call, exchanges + count);
        }
    }
    if (calls_fd == WAKEUP_NONE) {
        until_ms = number_min(until_ms, seen_ms + WAIT_MS);
    }
    until_ms = number_max(until_ms, seen_ms);
    shared_channel_poll(exchanges, count, calls_fd, until_ms);
    sender->now_ms = clock_monotonic_ms();
    return failover_pause_ms(seen_ms, until_ms, sender->now_ms);
}

/* Answers are read before the sweep, so that a call does not expire beside its answer. */
static void take_turn(struct sender *sender)
{
    const uint64_t pause_ms = wait_for_work(sender);
    bool canceled;
    struct pending_list calls = mailbox_take(sender->mailbox, &canceled);

    enqueue(sender, &calls);
    if (canceled) {
        watch(sender, 0);
    }
    if (pause_ms > 0) {
        refund(sender, pause_ms);
    }
    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        step_batches(sender, &sender->lanes[kind]);
    }
    enqueue(sender, &sender->leaving);
    if (sender->now_ms >= sender->sweep_ms) {
        sweep(sender);
    }
    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        send_waiting(sender, &sender->lanes[kind], &lane_limits[kind]);
    }
    mailbox_announce(sender->mailbox);
}

void sender_run(struct quadhsm_token *token, struct mailbox *mailbox)
{
    struct sender sender = {
        .token = token, .mailbox = mailbox, .now_ms = clock_monotonic_ms(), .sweep_ms = NEVER};

    while (!mailbox_is_shut(mailbox)) {
        take_turn(&sender);
    }
    pending_free_all(&sender.leaving);
    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        struct lane *lane = &sender.lanes[kind];

        pending_free_all(&lane->waiting);
        while (lane->batches != NULL) {
            remove_batch(lane, &lane->batches);
        }
    }
}
