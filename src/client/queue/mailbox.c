/* Passes calls and results between threads. A call without a result has a slot. Its id is a serial
 * number with the index of that slot in the low bits. */
#include "client/queue/mailbox.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/os/descriptor.h"
#include "base/os/thread.h"
#include "base/os/wakeup.h"
#include "base/shield.h"
#include "client/core/error.h"

struct slot {
    _Atomic uint64_t id; /* 0: the slot is free; may be read without the lock */
    struct result *result;
    struct slot *next_free;
};

struct mailbox {
    size_t capacity;
    int calls_fd, results_fd;
    atomic_bool shut;
    atomic_size_t reserved; /* calls whose results are not collected yet */

    struct mutex lock; /* guards all that follows */
    bool calls_signalled, results_signalled;
    bool canceled;
    uint64_t serial;
    struct pending_list calls;
    struct result *results, **results_end;
    struct slot *first_free;
    struct slot slots[];
};

static void lock(struct mailbox *mailbox)
{
    mutex_lock(&mailbox->lock);
    shield_check();
}

static void unlock(struct mailbox *mailbox)
{
    mutex_unlock(&mailbox->lock);
}

/* ---- wakeups ---- */

static int if_ours(int wakeup)
{
    return wakeup != WAKEUP_NONE && descriptor_is_ours(wakeup, DESCRIPTOR_WAKEUP) ? wakeup
                                                                                  : WAKEUP_NONE;
}

/* The callers of these two hold the lock. */
static void signal_once(int wakeup, bool *signalled)
{
    if (!*signalled) {
        *signalled = true;
        wakeup_signal(if_ours(wakeup));
    }
}

static void clear(int wakeup, bool *signalled)
{
    if (*signalled) {
        *signalled = false;
        wakeup_clear(if_ours(wakeup));
    }
}

int mailbox_calls_fd(const struct mailbox *mailbox)
{
    return if_ours(mailbox->calls_fd);
}

int mailbox_results_fd(const struct mailbox *mailbox)
{
    return mailbox->results_fd;
}

/* ---- the beginning and the end ---- */

QH_RESULT mailbox_new(size_t capacity, struct mailbox **ret_mailbox)
{
    struct mailbox *mailbox = calloc(1, sizeof *mailbox + capacity * sizeof(struct slot));

    if (mailbox == NULL) {
        return QH_ENOMEM;
    }
    mutex_init(&mailbox->lock);
    mailbox->capacity = capacity;
    mailbox->results_end = &mailbox->results;
    for (size_t i = capacity; i-- > 0;) {
        mailbox->slots[i].next_free = mailbox->first_free;
        mailbox->first_free = &mailbox->slots[i];
    }
    mailbox->calls_fd = descriptor_claim(wakeup_new(), DESCRIPTOR_WAKEUP);
    mailbox->results_fd = descriptor_claim(wakeup_new(), DESCRIPTOR_WAKEUP);
    if (mailbox->calls_fd == WAKEUP_NONE || mailbox->results_fd == WAKEUP_NONE) {
        error_set_detail("cannot open the two descriptors of a queue; raise `ulimit -n`");
        mailbox_free(mailbox);
        return QH_ESYSTEM;
    }
    *ret_mailbox = mailbox;
    return QH_OK;
}

void mailbox_abandon(struct mailbox *mailbox)
{
    wakeup_close(if_ours(mailbox->calls_fd));
    wakeup_close(if_ours(mailbox->results_fd));
}

void mailbox_free(struct mailbox *mailbox)
{
    struct quadhsm_result *result;

    while (mailbox_collect(mailbox, &result, 1) > 0) {
        quadhsm_result_free(result);
    }
    for (size_t i = 0; i < mailbox->capacity; i++) {
        free(mailbox->slots[i].result);
    }
    pending_free_all(&mailbox->calls);
    mailbox_abandon(mailbox);
    free(mailbox);
}

void mailbox_shut(struct mailbox *mailbox)
{
    if (!atomic_exchange(&mailbox->shut, true)) {
        wakeup_signal(if_ours(mailbox->calls_fd));
        wakeup_signal(if_ours(mailbox->results_fd));
    }
}

bool mailbox_is_shut(const struct mailbox *mailbox)
{
    return atomic_load(&mailbox->shut);
}

/* ---- calls ---- */

QH_RESULT mailbox_reserve(struct mailbox *mailbox)
{
    size_t reserved = atomic_load(&mailbox->reserved);

    while (reserved < mailbox->capacity) {
        if (atomic_compare_exchange_weak(&mailbox->reserved, &reserved, reserved + 1)) {
            return QH_OK;
        }
    }
    error_set_detail("the queue is full with %zu calls; collect results, and submit again",
                     mailbox->capacity);
    return QH_EBUSY;
}

void mailbox_unreserve(struct mailbox *mailbox)
{
    atomic_fetch_sub(&mailbox->reserved, 1);
}

QH_RESULT mailbox_submit(struct mailbox *mailbox, struct pending *pending, void *user_data,
                         uint64_t *ret_id)
{
    struct result *result = malloc(sizeof *result);
    struct slot *slot;

    if (result == NULL) {
        pending_free(pending);
        return QH_ENOMEM;
    }
    result->shown.user_data = user_data;
    lock(mailbox);
    slot = mailbox->first_free;
    mailbox->first_free = slot->next_free;
    pending->id =
        ++mailbox->serial * QUADHSM_QUEUE_CAPACITY_MAX + (uint64_t)(slot - mailbox->slots);
    slot->result = result;
    atomic_store(&slot->id, pending->id);
    *ret_id = pending->id; /* before another thread can collect the result */
    pending_push(&mailbox->calls, pending);
    signal_once(mailbox->calls_fd, &mailbox->calls_signalled);
    unlock(mailbox);
    return QH_OK;
}

struct pending_list mailbox_take(struct mailbox *mailbox, bool *ret_canceled)
{
    struct pending_list calls;

    lock(mailbox);
    calls = mailbox->calls;
    *ret_canceled = mailbox->canceled;
    mailbox->calls = (struct pending_list){0};
    mailbox->canceled = false;
    clear(mailbox->calls_fd, &mailbox->calls_signalled);
    unlock(mailbox);
    return calls;
}

/* ---- results ---- */

bool mailbox_awaits(const struct mailbox *mailbox, uint64_t id)
{
    size_t index = id % QUADHSM_QUEUE_CAPACITY_MAX;

    return id != 0 && index < mailbox->capacity && atomic_load(&mailbox->slots[index].id) == id;
}

/* The caller holds the lock. Returns false if the call has a result already. */
static bool settle(struct mailbox *mailbox, uint64_t id, struct result contents)
{
    struct slot *slot;

    if (!mailbox_awaits(mailbox, id)) {
        return false;
    }
    slot = &mailbox->slots[id % QUADHSM_QUEUE_CAPACITY_MAX];
    contents.shown.id = id;
    contents.shown.user_data = slot->result->shown.user_data;
    *slot->result = contents;
    *mailbox->results_end = slot->result;
    mailbox->results_end = &slot->result->next;

    atomic_store(&slot->id, 0);
    slot->result = NULL;
    slot->next_free = mailbox->first_free;
    mailbox->first_free = slot;
    return true;
}

void mailbox_deliver(struct mailbox *mailbox, uint64_t id, struct result contents)
{
    bool settled;

    lock(mailbox);
    settled = settle(mailbox, id, contents);
    unlock(mailbox);
    if (!settled) {
        result_close(&contents);
    }
}

void mailbox_announce(struct mailbox *mailbox)
{
    lock(mailbox);
    if (mailbox->results != NULL) {
        signal_once(mailbox->results_fd, &mailbox->results_signalled);
    }
    unlock(mailbox);
}

bool mailbox_cancel(struct mailbox *mailbox, uint64_t id)
{
    bool settled;

    lock(mailbox);
    settled = settle(mailbox, id, result_of_code(QUADHSM_ECANCELED));
    if (settled) {
        mailbox->canceled = true;
        signal_once(mailbox->calls_fd, &mailbox->calls_signalled);
        signal_once(mailbox->results_fd, &mailbox->results_signalled);
    }
    unlock(mailbox);
    return settled;
}

size_t mailbox_collect(struct mailbox *mailbox, struct quadhsm_result **results, size_t room)
{
    size_t count = 0;

    lock(mailbox);
    for (; count < room && mailbox->results != NULL; mailbox->results = mailbox->results->next) {
        results[count++] = &mailbox->results->shown;
    }
    atomic_fetch_sub(&mailbox->reserved, count);
    if (mailbox->results == NULL) {
        mailbox->results_end = &mailbox->results;
        clear(mailbox->results_fd, &mailbox->results_signalled);
    }
    unlock(mailbox);
    return count;
}
