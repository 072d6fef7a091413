/* Queues requests from other threads and wakes the loop that runs them. */
#include "node/request/inbox.h"

#include <sched.h>

#include "base/os/scoped_linux.h"
#include "base/os/wakeup.h"

static struct request *take(struct inbox *inbox, bool closing)
{
    LOCK_SCOPED(&inbox->mutex);
    struct request *list = inbox->first;

    inbox->first = NULL;
    inbox->tail = &inbox->first;
    inbox->count = 0;
    inbox->closed = closing;
    return list;
}

/* The wakeup is cleared first, so a request that comes after take() wakes the loop again. */
static void on_woken(uv_poll_t *poll, int status, int events)
{
    struct inbox *inbox = poll->data;

    (void)status;
    (void)events;
    wakeup_clear(inbox->fd);
    inbox->arrived(inbox->data, take(inbox, false));
}

QH_RESULT inbox_init(struct inbox *inbox, uv_loop_t *loop, unsigned count_max,
                     void (*arrived)(void *data, struct request *list), void *data)
{
    *inbox = (struct inbox){.arrived = arrived,
                            .data = data,
                            .count_max = count_max,
                            .fd = wakeup_new(),
                            .mutex = PTHREAD_MUTEX_INITIALIZER,
                            .tail = &inbox->first};
    if (inbox->fd == WAKEUP_NONE) {
        return QH_ESYSTEM;
    }
    if (uv_poll_init(loop, &inbox->poll, inbox->fd) != 0) {
        wakeup_close(inbox->fd);
        return QH_ESYSTEM;
    }
    inbox->poll.data = inbox;
    /* This fails only if another handle polls the descriptor. */
    (void)uv_poll_start(&inbox->poll, UV_READABLE, on_woken);
    return QH_OK;
}

/* The mutex is released first, because the woken thread needs it at once. */
static void unlock_and_wake(struct inbox *inbox, bool wake)
{
    if (!wake) {
        (void)pthread_mutex_unlock(&inbox->mutex);
        return;
    }
    atomic_fetch_add(&inbox->waking, 1);
    (void)pthread_mutex_unlock(&inbox->mutex);
    wakeup_signal(inbox->fd);
    atomic_fetch_sub(&inbox->waking, 1);
}

bool inbox_post(struct inbox *inbox, struct request *list)
{
    struct request *last = list;
    unsigned count = 1;
    bool accepted;

    for (; last->next != NULL; last = last->next) {
        count++;
    }
    (void)pthread_mutex_lock(&inbox->mutex);
    accepted = !inbox->closed && count <= inbox->count_max - inbox->count;
    if (accepted) {
        *inbox->tail = list;
        inbox->tail = &last->next;
        inbox->count += count;
    }
    unlock_and_wake(inbox, inbox->first == list);
    return accepted;
}

struct request *inbox_take_back(struct inbox *inbox, bool (*wanted)(const struct request *request))
{
    struct request *taken = NULL, **taken_tail = &taken;
    LOCK_SCOPED(&inbox->mutex);

    inbox->tail = &inbox->first;
    while (*inbox->tail != NULL) {
        struct request *request = *inbox->tail;

        if (wanted(request)) {
            *inbox->tail = request->next;
            inbox->count--;
            *taken_tail = request;
            taken_tail = &request->next;
        } else {
            inbox->tail = &request->next;
        }
    }
    *taken_tail = NULL;
    return taken;
}

void inbox_wake(struct inbox *inbox)
{
    (void)pthread_mutex_lock(&inbox->mutex);
    unlock_and_wake(inbox, !inbox->closed);
}

struct request *inbox_close(struct inbox *inbox)
{
    struct request *list = take(inbox, true);

    while (atomic_load(&inbox->waking) > 0) {
        (void)sched_yield();
    }
    uv_close((uv_handle_t *)&inbox->poll, NULL);
    wakeup_close(inbox->fd);
    return list;
}
