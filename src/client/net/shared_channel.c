/* Lines. */
#include "client/net/shared_channel.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/spin.h"
#include "client/os/fork_gate.h"
#include "client/os/lock.h"
#include "client/os/wakeup.h"
#include "wire/frame.h"

#define LOOK_NS 50000u   /* how long a thread looks for its answer before it sleeps */
#define HOLD_NS 1000000u /* how long after answers new frames are left to the woken threads */
#define BELLS_LACK_MS 5u /* how long a thread polls that nothing can wake */

struct line {
    struct channel *channel; /* which owns this */
    struct line_note note;
    pthread_mutex_t lock; /* outside the gate; guards all that follows, and the channel */
    struct exchange *first, **last;
    struct exchange *reader;
    struct exchange *woken; /* to be woken without the lock */
    bool sending;
    atomic_uint returning; /* threads that were woken with their answer, and have not run yet */
    uint64_t woken_ns;     /* when the last of them was woken */
    uint64_t put, sent;    /* frames */
    uint64_t id_max;
    uint64_t heard;   /* how often something came */
    struct spin spin; /* the reader's */
};

QH_RESULT line_new(struct channel *channel, struct line **ret)
{
    struct line *line = calloc(1, sizeof *line);

    if (line == NULL) {
        return QH_ENOMEM;
    }
    lock_init(&line->lock);
    line->channel = channel;
    line->last = &line->first;
    channel_own(channel, line);
    *ret = line;
    return QH_OK;
}

void line_close(struct line *line)
{
    if (line != NULL) {
        QH_ASSERT(line->first == NULL);
        (void)pthread_mutex_destroy(&line->lock);
        channel_close(line->channel);
    }
}

const struct channel *line_channel(const struct line *line)
{
    return line->channel;
}

struct line_note *line_note(struct line *line)
{
    return &line->note;
}

/* ---- the lock, and waking ---- */

static void line_lock(struct line *line)
{
    QH_ASSERT(pthread_mutex_lock(&line->lock) == 0);
}

/* An exchange that is woken stays until its thread has noticed. */
static void line_unlock(struct line *line)
{
    struct exchange *woken = line->woken;

    line->woken = NULL;
    QH_ASSERT(pthread_mutex_unlock(&line->lock) == 0);
    while (woken != NULL) {
        struct exchange *exchange = woken;

        woken = exchange->woken_next;
        atomic_store(&exchange->posted, true);
        (void)sem_post(&exchange->wake);
    }
}

static void wake(struct exchange *exchange)
{
    struct line *line = exchange->line;

    if (exchange->sleep == EXCHANGE_POLLS && exchange->bell != BELL_NONE) {
        bell_ring(exchange->bell);
    } else if (exchange->sleep == EXCHANGE_ASLEEP && !exchange->woken) {
        exchange->woken = true;
        exchange->woken_next = line->woken;
        line->woken = exchange;
    }
}

/* ---- exchanges ---- */

static void link_in(struct line *line, struct exchange *exchange)
{
    exchange->next = NULL;
    exchange->link = line->last;
    *line->last = exchange;
    line->last = &exchange->next;
}

static void link_out(struct line *line, struct exchange *exchange)
{
    *exchange->link = exchange->next;
    if (exchange->next != NULL) {
        exchange->next->link = exchange->link;
    } else {
        line->last = exchange->link;
    }
}

static void settle(struct line *line, struct exchange *exchange, enum exchange_state state)
{
    link_out(line, exchange);
    if (exchange->sleep == EXCHANGE_ASLEEP) {
        atomic_fetch_add(&line->returning, 1);
        line->woken_ns = clock_monotonic_ns();
    }
    wake(exchange);
    atomic_store(&exchange->state, state);
}

/* Are other threads about to run? They will probably make further requests. The last of them then
 * sends for all. A thread that does not get a processor is not waited for. */
static bool expects_threads(const struct line *line)
{
    return atomic_load(&line->returning) > 0 && clock_monotonic_ns() - line->woken_ns < HOLD_NS;
}

/* The reader leaves. A thread that sleeps takes its place. If all are awake, the next one that
 * waits becomes the reader. */
static void pass_on(struct line *line)
{
    struct exchange *next = line->first;

    while (next != NULL && (next->sleep == EXCHANGE_AWAKE || next == line->reader)) {
        next = next->next;
    }
    line->reader = next;
    if (next != NULL) {
        wake(next);
    }
}

/* ---- sending ---- */

/* Will another thread send the frames that are put now? */
static bool is_held(const struct line *line)
{
    return line->sending || expects_threads(line);
}

/* Also sends the frames that other threads put meanwhile. */
static void send_all(struct line *line)
{
    bool going, on = true;

    if (line->sending) {
        return;
    }
    line->sending = true;
    while (on) {
        gate_enter();
        going = channel_seal(line->channel);
        gate_leave();
        if (channel_state(line->channel) == CHANNEL_OPEN) {
            line->sent = line->put;
        }
        if (!going) {
            break;
        }
        line_unlock(line);
        on = channel_send(line->channel);
        line_lock(line);
    }
    line->sending = false;
    if (!on && line->reader != NULL) {
        wake(line->reader); /* so that it waits for room in the socket */
    }
}

QH_RESULT line_begin(struct line *line, struct exchange *exchange, const uint8_t *frame,
                     size_t size, uint64_t id)
{
    enum qh_err err = QH_OK;
    bool failed;

    *exchange = (struct exchange){.line = line, .id = id, .size = size, .bell = BELL_NONE};
    QH_ASSERT(sem_init(&exchange->wake, 0, 0) == 0);
    line_lock(line);
    failed = channel_state(line->channel) == CHANNEL_FAILED;
    if (!failed) {
        gate_enter();
        err = channel_put(line->channel, frame, size);
        gate_leave();
    }
    if (failed || err != QH_OK) {
        exchange->place = UINT64_MAX; /* never sent */
        atomic_store(&exchange->state, EXCHANGE_FAILED);
        line_unlock(line);
        return err;
    }
    exchange->place = ++line->put;
    exchange->heard = line->heard;
    line->id_max = id > line->id_max ? id : line->id_max;
    link_in(line, exchange);
    if (channel_state(line->channel) == CHANNEL_OPEN && !is_held(line)) {
        send_all(line);
    }
    line_unlock(line);
    return QH_OK;
}

/* ---- receiving ---- */

/* Nobody may want an answer any more. One to a request that was never made is a mistake. */
static void deliver(struct line *line, Quadhsm__Response *response)
{
    struct exchange *exchange = line->first;

    while (exchange != NULL && exchange->id != response->id) {
        exchange = exchange->next;
    }
    if (exchange != NULL) {
        exchange->response = response;
        settle(line, exchange, EXCHANGE_ANSWERED);
        return;
    }
    if (response->id == 0 || response->id > line->id_max) {
        channel_fail(line->channel, QH_EMALFORMED, "a response to another request");
    }
    wire_message_free(&response->base);
}

static void receive_all(struct line *line)
{
    Quadhsm__Response *response;

    gate_enter();
    (void)channel_receive(line->channel);
    line->heard++;
    while ((response = channel_take(line->channel)) != NULL) {
        deliver(line, response);
    }
    gate_leave();
    if (!is_held(line) && (channel_events(line->channel) & POLLOUT) != 0) {
        send_all(line); /* a step of the handshake, or frames that waited for its end */
    }
    while (channel_state(line->channel) == CHANNEL_FAILED && line->first != NULL) {
        settle(line, line->first, EXCHANGE_FAILED);
    }
}

bool line_usable(struct line *line)
{
    bool usable;

    line_lock(line);
    if (line->first == NULL && channel_state(line->channel) == CHANNEL_OPEN &&
        !channel_quiet(line->channel)) {
        receive_all(line); /* its end, or answers that nobody waits for */
    }
    usable = channel_state(line->channel) != CHANNEL_FAILED;
    line_unlock(line);
    return usable;
}

/* ---- waiting ---- */

static bool is_waiting(const struct exchange *exchange)
{
    return atomic_load(&exchange->state) == EXCHANGE_WAITING;
}

static int poll_ms(uint64_t now_ms, uint64_t until_ms)
{
    uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0;

    return left_ms > 60000u ? 60000 : (int)left_ms;
}

static short events(const struct line *line)
{
    return is_held(line) ? POLLIN : channel_events(line->channel);
}

/* A near node answers a small request faster than a thread can sleep and wake up. So a thread that
 * is alone on the line polls for its answer first. Only the reader calls this. */
static bool look_for_answer(struct line *line)
{
    uint64_t until_ns;
    bool came;

    if (!spin_begin(&line->spin)) {
        return false;
    }
    until_ns = clock_monotonic_ns() + LOOK_NS;
    do {
        came = channel_look(line->channel);
    } while (!came && clock_monotonic_ns() < until_ns);
    spin_end(&line->spin, came);
    return came;
}

/* The reader. */
static void read_for_all(struct line *line, uint64_t now_ms, uint64_t until_ms)
{
    struct pollfd fd = {.fd = channel_fd(line->channel), .events = events(line)};
    bool wait = fd.events == POLLIN && until_ms >= now_ms + CHANNEL_WAIT_MS &&
                channel_may_wait(line->channel);
    bool alone = line->first == line->reader && line->first->next == NULL;
    bool came;

    line_unlock(line);
    if (wait) {
        came = (alone && look_for_answer(line)) || channel_wait(line->channel);
    } else {
        came = poll(&fd, 1, poll_ms(now_ms, until_ms)) > 0;
    }
    line_lock(line);
    if (came) {
        receive_all(line);
    }
}

/* ThreadSanitizer does not know sem_clockwait(). @posted shows it the order of the two threads.
 */
static int wait_for_wake(struct exchange *exchange, const struct timespec *until)
{
    int result;

    do {
        result = sem_clockwait(&exchange->wake, CLOCK_MONOTONIC, until);
    } while (result != 0 && errno == EINTR);
    (void)atomic_load(&exchange->posted);
    return result;
}

/* A thread that slept has its answer. The last such thread sends what the others have put. */
static void come_back(struct line *line)
{
    if (atomic_fetch_sub(&line->returning, 1) > 1) {
        return;
    }
    line_lock(line);
    if (channel_state(line->channel) == CHANNEL_OPEN) {
        send_all(line);
    }
    line_unlock(line);
}

/* The others. True: it was settled, and the line is not looked at again. */
static bool sleep_until(struct exchange *exchange, uint64_t until_ms)
{
    struct timespec until = {.tv_sec = (time_t)(until_ms / 1000u),
                             .tv_nsec = (long)(until_ms % 1000u) * 1000000L};
    struct line *line = exchange->line;
    int result;

    exchange->sleep = EXCHANGE_ASLEEP;
    line_unlock(line);
    result = wait_for_wake(exchange, &until);
    if (result == 0 && !is_waiting(exchange)) {
        come_back(line);
        return true;
    }
    line_lock(line);
    if (result != 0 && exchange->woken) {
        line_unlock(line);
        while (sem_wait(&exchange->wake) != 0) {
        }
        line_lock(line);
    }
    exchange->woken = false;
    exchange->sleep = EXCHANGE_AWAKE;
    if (!is_waiting(exchange)) {
        line_unlock(line);
        come_back(line);
        line_lock(line);
    }
    return false;
}

static void wait_for_one(struct exchange *exchange, uint64_t until_ms)
{
    struct line *line = exchange->line;
    uint64_t now_ms = clock_monotonic_ms();

    line_lock(line);
    while (is_waiting(exchange) && now_ms < until_ms) {
        if (line->reader == NULL) {
            line->reader = exchange;
        }
        if (line->reader == exchange) {
            read_for_all(line, now_ms, until_ms);
        } else if (sleep_until(exchange, until_ms)) {
            return;
        }
        now_ms = clock_monotonic_ms();
    }
    if (line->reader == exchange) {
        pass_on(line);
    }
    line_unlock(line);
}

/* From now on whatever happens to the exchange ends a poll() of @fd or of the bell. */
static void attend(struct exchange *exchange, int bell, struct pollfd *ret_fd)
{
    struct line *line = exchange->line;

    *ret_fd = (struct pollfd){.fd = -1};
    line_lock(line);
    if (line->reader == NULL && is_waiting(exchange)) {
        line->reader = exchange;
    }
    if (line->reader == exchange) {
        ret_fd->fd = channel_fd(line->channel);
        ret_fd->events = events(line);
    }
    exchange->bell = bell;
    exchange->sleep = EXCHANGE_POLLS;
    line_unlock(line);
}

static void leave(struct exchange *exchange)
{
    struct line *line = exchange->line;

    line_lock(line);
    exchange->sleep = EXCHANGE_AWAKE;
    if (line->reader == exchange) {
        pass_on(line);
    }
    line_unlock(line);
}

static void wait_for_several(struct exchange *const exchanges[], size_t count, uint64_t until_ms)
{
    struct pollfd fds[LINE_WAITS_MAX + 1];
    uint64_t now_ms = clock_monotonic_ms();
    int bell = bell_take();
    bool settled = false;

    while (!settled && now_ms < until_ms) {
        int timeout_ms = poll_ms(now_ms, until_ms);

        for (size_t i = 0; i < count; i++) {
            attend(exchanges[i], bell, &fds[i]);
            settled = settled || !is_waiting(exchanges[i]);
        }
        fds[count] = (struct pollfd){.fd = bell, .events = POLLIN};
        if (bell == BELL_NONE && timeout_ms > (int)BELLS_LACK_MS) {
            timeout_ms = BELLS_LACK_MS;
        }
        (void)poll(fds, count + 1, settled ? 0 : timeout_ms);
        for (size_t i = 0; i < count; i++) {
            if (fds[i].revents != 0) {
                line_lock(exchanges[i]->line);
                receive_all(exchanges[i]->line);
                line_unlock(exchanges[i]->line);
            }
            settled = settled || !is_waiting(exchanges[i]);
        }
        if (fds[count].revents != 0) {
            bell_silence(bell);
        }
        now_ms = clock_monotonic_ms();
    }
    for (size_t i = 0; i < count; i++) {
        leave(exchanges[i]);
    }
    bell_put(bell);
}

void line_wait(struct exchange *const exchanges[], size_t count, uint64_t until_ms)
{
    QH_ASSERT(count > 0 && count <= LINE_WAITS_MAX);
    if (count == 1) {
        wait_for_one(exchanges[0], until_ms);
    } else {
        wait_for_several(exchanges, count, until_ms);
    }
}

Quadhsm__Response *line_take(struct exchange *exchange)
{
    Quadhsm__Response *response = exchange->response;

    exchange->response = NULL;
    return response;
}

/* Remove the frame of a waiting exchange from a channel that is not open yet. The channel then has
 * exactly the frames of the waiting exchanges, in their order. */
static void take_back(struct line *line, struct exchange *exchange)
{
    size_t offset = 0;

    for (const struct exchange *before = line->first; before != exchange; before = before->next) {
        offset += before->size;
    }
    gate_enter();
    channel_take_back(line->channel, offset, exchange->size);
    gate_leave();
}

/* Returns true if the node may get the request. */
static bool give_up(struct exchange *exchange)
{
    struct line *line = exchange->line;
    bool sent;

    line_lock(line);
    sent = exchange->place <= line->sent;
    if (is_waiting(exchange)) {
        enum channel_state state = channel_state(line->channel);

        sent = state != CHANNEL_CONNECTING && state != CHANNEL_HANDSHAKE;
        if (!sent) {
            take_back(line, exchange);
        }
        link_out(line, exchange);
    }
    line_unlock(line);
    return sent;
}

bool line_end(struct exchange *exchange)
{
    bool sent = atomic_load(&exchange->state) == EXCHANGE_ANSWERED || give_up(exchange);

    if (exchange->response != NULL) {
        wire_message_free(&exchange->response->base);
        exchange->response = NULL;
    }
    (void)sem_destroy(&exchange->wake);
    return sent;
}

/* ---- the state of an exchange ---- */

bool line_sent(const struct exchange *exchange)
{
    struct line *line = exchange->line;
    bool sent;

    line_lock(line);
    sent = exchange->place <= line->sent;
    line_unlock(line);
    return sent;
}

bool line_silent(const struct exchange *exchange)
{
    struct line *line = exchange->line;
    bool silent;

    line_lock(line);
    silent = exchange->heard == line->heard;
    line_unlock(line);
    return silent;
}
