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
    size_t calls;    /* in one batch */
    size_t batches;  /* under way */
    bool makes_room; /* Declined calls leave if others wait. */
} lane_limits[PENDING_KINDS] = {
    [PENDING_SYMMETRIC] = {USE_ITEMS_MAX, 64, true},
    [PENDING_PUBLIC_KEY] = {PORTION_HEAVY_MAX, 64, true},
    [PENDING_URGENT] = {PORTION_URGENT_HEAVY_MAX, LANE_BATCHES_MAX, true},
    [PENDING_BULKY] = {1, 16, false}, /* each has a connection of its own */
    [PENDING_SINGLE] = {1, 16, false},
    [PENDING_DOUBTED] = {PORTION_HEAVY_MAX, 8, false},
    [PENDING_DECLINED] = {PORTION_URGENT_HEAVY_MAX, 64, false},
    [PENDING_STRUCK] = {PORTION_URGENT_HEAVY_MAX, LANE_BATCHES_MAX, false},
};

struct lane {
    struct pending_list waiting;
    struct batch *batches;
    size_t batch_count;
    struct batch_history history;
};

struct sender {
    struct quadhsm_token *token;
    struct mailbox *mailbox;
    struct lane lanes[PENDING_KINDS];
    struct pending_list leaving; /* their batches, for another lane */
    uint64_t now_ms;
    uint64_t sweep_ms; /* No call expires before this time. */
    uint64_t swept_ms;
    uint64_t slept_ms, woke_ms; /* the last sleep; the first includes the wait for the thread */
};

static void watch(struct sender *sender, uint64_t end_ms)
{
    sender->sweep_ms =
        number_min(sender->sweep_ms, number_max(end_ms, sender->swept_ms + SWEEP_MS));
}

static void enqueue(struct sender *sender, struct pending_list *calls)
{
    struct pending *pending;

    while ((pending = pending_pop(calls)) != NULL) {
        pending->queued_ms = sender->now_ms;
        pending_push(&sender->lanes[pending->kind].waiting, pending);
        watch(sender, pending->end_ms);
    }
}

/* An idle thread has no time at which it is due, so it cannot tell that it has woken late. It was
 * due when the call came. */
static void refund_late_mail(const struct sender *sender, struct pending_list *calls)
{
    for (struct pending *each = calls->first; each != NULL; each = each->next) {
        const uint64_t due_ms = number_max(each->end_ms - each->limit_ms, sender->slept_ms);

        each->end_ms += failover_pause_ms(due_ms, due_ms, sender->woke_ms);
    }
}

static void take_mail(struct sender *sender)
{
    bool canceled;
    struct pending_list calls = mailbox_take(sender->mailbox, &canceled);

    refund_late_mail(sender, &calls);
    enqueue(sender, &calls);
    if (canceled) {
        watch(sender, 0);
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

static uint64_t left_ms(const struct sender *sender, const struct pending *pending)
{
    return number_min(number_max(pending->end_ms, sender->now_ms) - sender->now_ms,
                      pending->limit_ms);
}

static bool is_over(const struct sender *sender, const struct pending *pending)
{
    return left_ms(sender, pending) == 0 || !mailbox_awaits(sender->mailbox, pending->id);
}

/* End and release a waiting call that is canceled or lacks the time. If it has waited in an outage,
 * the caller is not to blame, even if the nodes are back now. */
static void drop(struct sender *sender, const struct batch_history *history,
                 struct pending *pending)
{
    const struct window *window = &history->window;
    const bool outage = window->failing || history->outage_ms >= pending->queued_ms;
    const bool is_shed = !is_over(sender, pending) && !outage;

    error_clear();
    error_set_detail("the call has waited for %u of its %u ms behind earlier calls of its queue%s",
                     pending->limit_ms - (unsigned)left_ms(sender, pending), pending->limit_ms,
                     outage ? ", which no node has answered; run `quadhsm cluster status`"
                            : "; submit fewer calls at once, or give them more time");
    error_set_retry_after((unsigned)window->latency_ms);
    mailbox_deliver(sender->mailbox, pending->id,
                    result_of_error(is_shed ? QH_EBUSY : QH_ETIMEOUT));
    pending_free(pending);
}

static void sweep_lane(struct sender *sender, struct lane *lane)
{
    for (size_t left = lane->waiting.count; left > 0; left--) {
        struct pending *pending = pending_pop(&lane->waiting);

        if (is_over(sender, pending)) {
            drop(sender, &lane->history, pending);
        } else {
            pending_push(&lane->waiting, pending);
            watch(sender, pending->end_ms);
        }
    }
    for (struct batch **link = &lane->batches; *link != NULL;) {
        uint64_t next_ms = batch_sweep(*link, sender->now_ms);

        if (next_ms != 0 && batch_step(*link, sender->now_ms, &sender->leaving)) {
            watch(sender, next_ms);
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

static void refund(struct sender *sender, uint64_t pause_ms)
{
    take_mail(sender);
    watch(sender, 0); /* This turn may be past the lanes of the new calls. */
    refund_list(sender, &sender->leaving, pause_ms);
    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        struct lane *lane = &sender->lanes[kind];

        refund_list(sender, &lane->waiting, pause_ms);
        for (struct batch *batch = lane->batches; batch != NULL; batch = batch->next) {
            refund_list(sender, &batch->calls, pause_ms);
            batch->sent_ms = number_min(batch->sent_ms + pause_ms, sender->now_ms);
        }
    }
}

/* As for a blocking call, the time in which the process stood still does not count. The thread
 * reads the clock for each batch, so that it does not take its own work for a pause. */
static void read_clock(struct sender *sender, uint64_t due_ms)
{
    const uint64_t now_ms = clock_monotonic_ms();
    const uint64_t pause_ms = failover_pause_ms(sender->now_ms, due_ms, now_ms);

    sender->now_ms = now_ms;
    if (pause_ms > 0) {
        refund(sender, pause_ms);
    }
}

/* ---- sending ---- */

/* A request above KIND_BULKY_SIZE would need a connection of its own. */
static struct pending_list take_calls(struct sender *sender, struct lane *lane, size_t most)
{
    struct pending_list calls = {0};
    size_t size = 0;

    while (lane->waiting.first != NULL && calls.count < most) {
        struct pending *pending = lane->waiting.first;

        if (calls.count > 0 &&
            (calls.first->single || pending->single || size + pending->size > KIND_BULKY_SIZE ||
             !window_fits(&lane->history.window, calls.count + 1, size + pending->size))) {
            break;
        }
        (void)pending_pop(&lane->waiting);
        if (is_over(sender, pending) ||
            window_is_too_late(&lane->history.window, left_ms(sender, pending),
                               pending->limit_ms)) {
            drop(sender, &lane->history, pending);
        } else {
            pending->waited_ms += sender->now_ms - pending->queued_ms;
            pending_push(&calls, pending);
            size += pending->size;
        }
    }
    return calls;
}

static void send_batch(struct sender *sender, struct lane *lane, struct pending_list calls)
{
    struct batch *batch = calloc(1, sizeof *batch);

    if (batch == NULL) {
        for (const struct pending *each = calls.first; each != NULL; each = each->next) {
            mailbox_deliver(sender->mailbox, each->id, result_of_code(QUADHSM_ENOMEM));
        }
        pending_free_all(&calls);
        return;
    }
    batch->next = lane->batches;
    batch->token = sender->token;
    batch->mailbox = sender->mailbox;
    batch->history = &lane->history;
    batch->calls = calls;
    lane->batches = batch;
    lane->batch_count++;
    if (!batch_step(batch, sender->now_ms, &sender->leaving)) {
        remove_batch(lane, &lane->batches);
    }
}

/* A call that no node can serve keeps its place for its whole limit. The next turn uses the room.
 */
static void make_room(struct sender *sender, struct lane *lane)
{
    for (struct batch **link = &lane->batches; *link != NULL;) {
        if (batch_make_room(*link, sender->now_ms, &sender->leaving)) {
            remove_batch(lane, link);
        } else {
            link = &(*link)->next;
        }
    }
}

/* Returns true if the calls go one by one, so that one which crashes nodes fails alone. */
static bool keeps_apart(const struct sender *sender, const struct lane *lane)
{
    for (const struct pending *each = lane->waiting.first; each != NULL; each = each->next) {
        if (each->kind != PENDING_STRUCK || sender->now_ms >= each->strikes.apart_ms) {
            return false;
        }
    }
    return true;
}

/* The batch would otherwise be split again, for the sake of its more patient calls. */
static void end_apart(struct pending_list *calls)
{
    for (struct pending *each = calls->first; each != NULL; each = each->next) {
        each->strikes.apart_ms = number_min(each->strikes.apart_ms, each->strikes.pause_ms);
    }
}

static void send_waiting(struct sender *sender, struct lane *lane, const struct lane_limits *limits)
{
    const bool apart = keeps_apart(sender, lane);

    if (!apart && lane == &sender->lanes[PENDING_STRUCK]) {
        end_apart(&lane->waiting);
    }
    while (lane->waiting.count > 0 && lane->batch_count < (apart ? 1 : limits->batches) &&
           window_is_open(&lane->history.window)) {
        read_clock(sender, sender->now_ms);
        send_batch(sender, lane, take_calls(sender, lane, apart ? 1 : limits->calls));
    }
    if (lane->waiting.count > 0 && limits->makes_room) {
        make_room(sender, lane);
    }
}

static void step_batches(struct sender *sender, struct lane *lane)
{
    for (struct batch **link = &lane->batches; *link != NULL;) {
        read_clock(sender, sender->now_ms);
        if (batch_step(*link, sender->now_ms, &sender->leaving)) {
            link = &(*link)->next;
        } else {
            remove_batch(lane, link);
        }
    }
}

/* ---- the loop ---- */

static void wait_for_work(struct sender *sender)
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
    sender->slept_ms = sender->woke_ms == 0 ? 0 : seen_ms;
    sender->woke_ms = clock_monotonic_ms();
    read_clock(sender, until_ms);
}

/* Answers are read before the sweep, so that a call does not expire beside its answer. */
static void take_turn(struct sender *sender)
{
    wait_for_work(sender);
    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        step_batches(sender, &sender->lanes[kind]);
    }
    enqueue(sender, &sender->leaving);
    take_mail(sender);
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

    for (size_t kind = 0; kind < PENDING_KINDS; kind++) {
        sender.lanes[kind].history.window = WINDOW_INIT;
    }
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
