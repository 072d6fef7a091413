/* Channels that the threads of a process share. */
#include "client/net/shared_channel.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/os/fork.h"
#include "base/shield.h"
#include "base/spin.h"
#include "client/core/message.h"
#include "client/net/wakeup_pool.h"
#include "wire/frame.h"

#define LOOK_NS 50000u     /* how long a thread looks for its answer before it sleeps */
#define HOLD_NS 1000000u   /* how long after answers new frames are left to the woken threads */
#define WAKEUPS_LACK_MS 5u /* how long a thread polls that nothing can wake */
#define WAKING_POLL_US 100u
#define SOCKETS_MAX 254u /* in one poll, as on Windows; further channels wait for their turn */

struct shared_channel {
    struct channel *channel; /* which owns this */
    struct shared_channel_note note;
    struct mutex lock; /* outside the gate; guards all that follows, and the channel */
    struct exchange *first, **last;
    struct exchange *reader;
    struct exchange *woken; /* to be woken without the lock */
    atomic_uint waking;     /* threads that are doing that */
    bool sending;
    atomic_uint returning; /* threads that were woken with their answer, and have not run yet */
    uint64_t woken_ns;     /* when the last of them was woken */
    uint64_t put, sent;    /* frames */
    uint64_t id_max;
    uint64_t receives;            /* how often something came */
    uint64_t heard_ms, pinged_ms; /* see struct attempt_signs */
    struct health_load load;      /* likewise */
    struct spin spin;             /* the reader's */
};

QH_RESULT shared_channel_new(struct channel *channel, struct shared_channel **ret)
{
    struct shared_channel *shared = calloc(1, sizeof *shared);

    if (shared == NULL) {
        return QH_ENOMEM;
    }
    mutex_init(&shared->lock);
    shared->channel = channel;
    shared->last = &shared->first;
    channel_own(channel, shared);
    *ret = shared;
    return QH_OK;
}

void shared_channel_close(struct shared_channel *shared)
{
    if (shared != NULL) {
        QH_ASSERT(shared->first == NULL);
        channel_close(shared->channel);
    }
}

const struct channel *shared_channel_channel(const struct shared_channel *shared)
{
    return shared->channel;
}

struct shared_channel_note *shared_channel_note(struct shared_channel *shared)
{
    return &shared->note;
}

/* ---- the lock, and waking ---- */

static void lock(struct shared_channel *shared)
{
    mutex_lock(&shared->lock);
    shield_check();
}

/* An exchange that is woken stays until its thread has noticed. */
static void unlock(struct shared_channel *shared)
{
    struct exchange *woken = shared->woken;

    if (woken == NULL) {
        mutex_unlock(&shared->lock);
        return;
    }
    shared->woken = NULL;
    atomic_fetch_add(&shared->waking, 1);
    mutex_unlock(&shared->lock);
    while (woken != NULL) {
        struct exchange *exchange = woken;

        woken = exchange->woken_next;
        semaphore_post(&exchange->wake);
    }
    atomic_fetch_sub(&shared->waking, 1);
}

/* Whoever takes the lock after this jumps, before it can touch an exchange. */
void shared_channel_await_others(struct shared_channel *shared)
{
    mutex_lock(&shared->lock);
    mutex_unlock(&shared->lock);
    while (atomic_load(&shared->waking) > 0) {
        thread_sleep_us(WAKING_POLL_US);
    }
}

static void wake(struct exchange *exchange)
{
    struct shared_channel *shared = exchange->shared;

    if (exchange->sleep == EXCHANGE_POLLS) {
        wakeup_signal(exchange->wakeup);
    } else if (exchange->sleep == EXCHANGE_ASLEEP && !exchange->woken) {
        exchange->woken = true;
        exchange->woken_next = shared->woken;
        shared->woken = exchange;
    }
}

/* ---- exchanges ---- */

static void link_in(struct shared_channel *shared, struct exchange *exchange)
{
    exchange->next = NULL;
    exchange->link = shared->last;
    *shared->last = exchange;
    shared->last = &exchange->next;
}

static void link_out(struct shared_channel *shared, struct exchange *exchange)
{
    *exchange->link = exchange->next;
    if (exchange->next != NULL) {
        exchange->next->link = exchange->link;
    } else {
        shared->last = exchange->link;
    }
}

static bool is_on_thread_of(const struct exchange *exchange, const struct exchange *reader)
{
    return reader != NULL && reader->sleep == EXCHANGE_POLLS && exchange->sleep == EXCHANGE_POLLS &&
           exchange->wakeup == reader->wakeup;
}

/* Only the reader settles exchanges. */
static void settle(struct shared_channel *shared, struct exchange *exchange,
                   enum exchange_state state)
{
    link_out(shared, exchange);
    if (exchange->sleep == EXCHANGE_ASLEEP) {
        atomic_fetch_add(&shared->returning, 1);
        shared->woken_ns = clock_monotonic_ns();
    }
    if (!is_on_thread_of(exchange, shared->reader)) {
        wake(exchange);
    }
    atomic_store(&exchange->state, state);
}

/* Are other threads about to run? They will probably make further requests. The last of them then
 * sends for all. A thread that does not get a processor is not waited for. */
static bool expects_threads(const struct shared_channel *shared)
{
    return atomic_load(&shared->returning) > 0 && clock_monotonic_ns() - shared->woken_ns < HOLD_NS;
}

/* The reader leaves. A thread that sleeps takes its place. If all are awake, the next one that
 * waits becomes the reader. */
static void pass_on(struct shared_channel *shared)
{
    struct exchange *next = shared->first;

    while (next != NULL && (next->sleep == EXCHANGE_AWAKE || next == shared->reader)) {
        next = next->next;
    }
    shared->reader = next;
    if (next != NULL) {
        wake(next);
    }
}

/* ---- sending ---- */

/* Will another thread send the frames that are put now? */
static bool is_held(const struct shared_channel *shared)
{
    return shared->sending || expects_threads(shared);
}

/* Also sends the frames that other threads put meanwhile. */
static void send_all(struct shared_channel *shared)
{
    bool going, on = true;

    if (shared->sending) {
        return;
    }
    shared->sending = true;
    while (on) {
        fork_gate_enter();
        going = channel_seal(shared->channel);
        fork_gate_leave();
        if (channel_state(shared->channel) == CHANNEL_OPEN) {
            shared->sent = shared->put;
        }
        if (!going) {
            break;
        }
        unlock(shared);
        on = channel_send(shared->channel);
        lock(shared);
    }
    shared->sending = false;
    if (!on && shared->reader != NULL) {
        wake(shared->reader); /* so that it waits for room in the socket */
    }
}

QH_RESULT shared_channel_begin(struct shared_channel *shared, struct exchange *exchange,
                               const uint8_t *frame, size_t size, uint64_t id)
{
    enum qh_err err = QH_OK;
    bool failed;

    *exchange = (struct exchange){.shared = shared, .id = id, .size = size, .wakeup = WAKEUP_NONE};
    semaphore_init(&exchange->wake);
    lock(shared);
    failed = channel_state(shared->channel) == CHANNEL_FAILED;
    if (!failed) {
        fork_gate_enter();
        err = channel_put(shared->channel, frame, size);
        fork_gate_leave();
    }
    if (failed || err != QH_OK) {
        exchange->place = UINT64_MAX; /* never sent */
        atomic_store(&exchange->state, EXCHANGE_FAILED);
        unlock(shared);
        return err;
    }
    exchange->place = ++shared->put;
    exchange->receives = shared->receives;
    shared->id_max = id > shared->id_max ? id : shared->id_max;
    link_in(shared, exchange);
    if (channel_state(shared->channel) == CHANNEL_OPEN && !is_held(shared)) {
        send_all(shared);
    }
    unlock(shared);
    return QH_OK;
}

void shared_channel_ping(struct shared_channel *shared, uint64_t id)
{
    Quadhsm__Ping ping = QUADHSM__PING__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(PING, ping, &ping);
    struct buffer frame;
    enum qh_err err = QH_EBUSY;

    request.id = id;
    if (wire_pack(&request.base, &frame) != QH_OK) {
        return;
    }
    lock(shared);
    if (channel_state(shared->channel) == CHANNEL_OPEN && shared->pinged_ms == 0) {
        shared->pinged_ms = clock_monotonic_ms();
        fork_gate_enter();
        err = channel_put(shared->channel, frame.base, frame.size);
        fork_gate_leave();
    }
    if (err == QH_OK) {
        shared->id_max = id > shared->id_max ? id : shared->id_max;
        send_all(shared);
    }
    unlock(shared);
    wire_frame_free(&frame);
}

/* ---- receiving ---- */

/* Nobody may want an answer any more. One to a request that was never made is a mistake. */
static void deliver(struct shared_channel *shared, Quadhsm__Response *response)
{
    struct exchange *exchange = shared->first;

    while (exchange != NULL && exchange->id != response->id) {
        exchange = exchange->next;
    }
    if (exchange != NULL) {
        exchange->response = response;
        settle(shared, exchange, EXCHANGE_ANSWERED);
        return;
    }
    if (response->id == 0 || response->id > shared->id_max) {
        channel_fail(shared->channel, QH_EMALFORMED, "a response to another request");
    } else if (response->result_case == QUADHSM__RESPONSE__RESULT_PONG) {
        shared->load = health_load_of(response->pong, shared->heard_ms);
    }
    wire_message_free(&response->base);
}

static void receive_all(struct shared_channel *shared)
{
    Quadhsm__Response *response;

    fork_gate_enter();
    (void)channel_receive(shared->channel);
    shared->receives++;
    shared->heard_ms = clock_monotonic_ms();
    shared->pinged_ms = 0;
    while ((response = channel_take(shared->channel)) != NULL) {
        deliver(shared, response);
    }
    fork_gate_leave();
    if (!is_held(shared) && (channel_events(shared->channel) & SOCKET_OUT) != 0) {
        send_all(shared); /* a step of the handshake, or frames that waited for its end */
    }
    while (channel_state(shared->channel) == CHANNEL_FAILED && shared->first != NULL) {
        settle(shared, shared->first, EXCHANGE_FAILED);
    }
}

bool shared_channel_usable(struct shared_channel *shared)
{
    bool usable;

    lock(shared);
    if (shared->first == NULL && channel_state(shared->channel) == CHANNEL_OPEN &&
        !channel_quiet(shared->channel)) {
        receive_all(shared); /* its end, or answers that nobody waits for */
    }
    usable = channel_state(shared->channel) != CHANNEL_FAILED;
    unlock(shared);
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

static short events(const struct shared_channel *shared)
{
    return is_held(shared) ? SOCKET_IN : channel_events(shared->channel);
}

/* A near node answers a small request faster than a thread can sleep and wake up. So a thread that
 * is alone on the channel polls for its answer first. Only the reader calls this. */
static bool look_for_answer(struct shared_channel *shared)
{
    uint64_t until_ns;
    bool came;

    if (!spin_begin(&shared->spin)) {
        return false;
    }
    until_ns = clock_monotonic_ns() + LOOK_NS;
    do {
        came = channel_look(shared->channel);
    } while (!came && clock_monotonic_ns() < until_ns);
    spin_end(&shared->spin, came);
    return came;
}

/* The reader. */
static void read_for_all(struct shared_channel *shared, uint64_t now_ms, uint64_t until_ms)
{
    short wanted = events(shared);
    bool wait = wanted == SOCKET_IN && until_ms >= now_ms + CHANNEL_WAIT_MS &&
                channel_may_wait(shared->channel);
    bool alone = shared->first == shared->reader && shared->first->next == NULL;
    bool came;

    unlock(shared);
    if (wait) {
        came = (alone && look_for_answer(shared)) || channel_wait(shared->channel);
    } else {
        came = socket_poll_one(channel_fd(shared->channel), wanted, poll_ms(now_ms, until_ms));
    }
    lock(shared);
    if (came) {
        receive_all(shared);
    }
}

/* A thread that slept has its answer. The last such thread sends what the others have put. */
static void come_back(struct shared_channel *shared)
{
    if (atomic_fetch_sub(&shared->returning, 1) > 1) {
        return;
    }
    lock(shared);
    if (channel_state(shared->channel) == CHANNEL_OPEN) {
        send_all(shared);
    }
    unlock(shared);
}

/* The others. True: it was settled, and the channel is not looked at again. */
static bool sleep_until(struct exchange *exchange, uint64_t until_ms)
{
    struct shared_channel *shared = exchange->shared;
    bool posted;

    exchange->sleep = EXCHANGE_ASLEEP;
    unlock(shared);
    posted = semaphore_wait_until(&exchange->wake, until_ms);
    if (posted && !is_waiting(exchange)) {
        come_back(shared);
        return true;
    }
    lock(shared);
    if (!posted && exchange->woken) {
        unlock(shared);
        semaphore_wait(&exchange->wake);
        lock(shared);
    }
    exchange->woken = false;
    exchange->sleep = EXCHANGE_AWAKE;
    if (!is_waiting(exchange)) {
        unlock(shared);
        come_back(shared);
        lock(shared);
    }
    return false;
}

static void wait_for_one(struct exchange *exchange, uint64_t until_ms)
{
    struct shared_channel *shared = exchange->shared;
    uint64_t now_ms = clock_monotonic_ms();

    lock(shared);
    while (is_waiting(exchange) && now_ms < until_ms) {
        if (shared->reader == NULL) {
            shared->reader = exchange;
        }
        if (shared->reader == exchange) {
            read_for_all(shared, now_ms, until_ms);
        } else if (sleep_until(exchange, until_ms)) {
            return;
        }
        now_ms = clock_monotonic_ms();
    }
    if (shared->reader == exchange) {
        pass_on(shared);
    }
    unlock(shared);
}

/* From now on, whatever happens to the exchange ends a poll() of @wakeup. Returns true if the
 * exchange is the reader. Its thread must then also poll *ret_fd. */
static bool attend(struct exchange *exchange, int wakeup, struct socket_poll *ret_fd)
{
    struct shared_channel *shared = exchange->shared;
    bool reads;

    lock(shared);
    if (shared->reader == NULL && is_waiting(exchange)) {
        shared->reader = exchange;
    }
    reads = shared->reader == exchange;
    if (reads) {
        *ret_fd = (struct socket_poll){.fd = channel_fd(shared->channel), .events = events(shared)};
    }
    exchange->wakeup = wakeup;
    exchange->sleep = EXCHANGE_POLLS;
    unlock(shared);
    return reads;
}

static void leave(struct exchange *exchange)
{
    struct shared_channel *shared = exchange->shared;

    lock(shared);
    exchange->sleep = EXCHANGE_AWAKE;
    if (shared->reader == exchange) {
        pass_on(shared);
    }
    unlock(shared);
}

static bool are_all_waiting(struct exchange *const exchanges[], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!is_waiting(exchanges[i])) {
            return false;
        }
    }
    return true;
}

/* Returns true if @interrupt was signalled. */
static bool poll_once(struct exchange *const exchanges[], size_t count, int wakeup, int interrupt,
                      int timeout_ms)
{
    struct socket_poll fds[2 + SOCKETS_MAX], *sockets = fds + 2;
    struct shared_channel *channels[SOCKETS_MAX];
    size_t reading = 0;

    fds[0] = (struct socket_poll){.fd = interrupt, .events = SOCKET_IN};
    fds[1] = (struct socket_poll){.fd = wakeup, .events = SOCKET_IN};
    for (size_t i = 0; i < count && reading < SOCKETS_MAX; i++) {
        if (attend(exchanges[i], wakeup, &sockets[reading])) {
            channels[reading++] = exchanges[i]->shared;
        }
    }
    if (count > 0 && wakeup == WAKEUP_NONE && timeout_ms > (int)WAKEUPS_LACK_MS) {
        timeout_ms = WAKEUPS_LACK_MS;
    }
    (void)socket_poll(fds, 2 + reading, are_all_waiting(exchanges, count) ? timeout_ms : 0);
    for (size_t i = 0; i < reading; i++) {
        if (sockets[i].ready != 0) {
            lock(channels[i]);
            receive_all(channels[i]);
            unlock(channels[i]);
        }
    }
    if (fds[1].ready != 0) {
        wakeup_clear(wakeup);
    }
    return fds[0].ready != 0;
}

/* A reader stays one until the wait ends. If it left after each poll, two waiting threads would
 * wake each other for ever by passing that role on. */
void shared_channel_poll(struct exchange *const exchanges[], size_t count, int interrupt,
                         uint64_t until_ms)
{
    int wakeup = count > 0 ? wakeup_pool_take() : WAKEUP_NONE;
    uint64_t now_ms = clock_monotonic_ms();
    bool interrupted;

    do {
        interrupted = poll_once(exchanges, count, wakeup, interrupt, poll_ms(now_ms, until_ms));
        now_ms = clock_monotonic_ms();
    } while (!interrupted && now_ms < until_ms && are_all_waiting(exchanges, count));
    /* In this order a reader leaves last, and does not pass its role to its own thread. */
    for (size_t i = count; i-- > 0;) {
        leave(exchanges[i]);
    }
    wakeup_pool_put(wakeup);
}

void shared_channel_wait(struct exchange *const exchanges[], size_t count, uint64_t until_ms)
{
    QH_ASSERT(count > 0);
    if (count == 1) {
        wait_for_one(exchanges[0], until_ms);
    } else {
        shared_channel_poll(exchanges, count, WAKEUP_NONE, until_ms);
    }
}

Quadhsm__Response *shared_channel_take(struct exchange *exchange)
{
    Quadhsm__Response *response = exchange->response;

    exchange->response = NULL;
    return response;
}

/* Remove the frame of a waiting exchange from a channel that is not open yet. The channel then has
 * exactly the frames of the waiting exchanges, in their order. */
static void take_back(struct shared_channel *shared, struct exchange *exchange)
{
    size_t offset = 0;

    for (const struct exchange *before = shared->first; before != exchange; before = before->next) {
        offset += before->size;
    }
    fork_gate_enter();
    channel_take_back(shared->channel, offset, exchange->size);
    fork_gate_leave();
}

/* Returns true if the node may get the request. */
static bool give_up(struct exchange *exchange)
{
    struct shared_channel *shared = exchange->shared;
    bool sent;

    lock(shared);
    sent = exchange->place <= shared->sent;
    if (is_waiting(exchange)) {
        enum channel_state state = channel_state(shared->channel);

        sent = state != CHANNEL_CONNECTING && state != CHANNEL_HANDSHAKE;
        if (!sent) {
            take_back(shared, exchange);
        }
        link_out(shared, exchange);
    }
    unlock(shared);
    return sent;
}

bool shared_channel_end(struct exchange *exchange)
{
    bool sent = atomic_load(&exchange->state) == EXCHANGE_ANSWERED || give_up(exchange);

    if (exchange->response != NULL) {
        wire_message_free(&exchange->response->base);
        exchange->response = NULL;
    }
    return sent;
}

/* ---- the state of an exchange ---- */

bool shared_channel_sent(const struct exchange *exchange)
{
    struct shared_channel *shared = exchange->shared;
    bool sent;

    lock(shared);
    sent = exchange->place <= shared->sent;
    unlock(shared);
    return sent;
}

struct attempt_signs shared_channel_signs(const struct exchange *exchange)
{
    struct shared_channel *shared = exchange->shared;
    struct attempt_signs signs;

    lock(shared);
    signs = (struct attempt_signs){
        .sent = exchange->place <= shared->sent,
        .handshake = channel_state(shared->channel) == CHANNEL_HANDSHAKE,
        .heard = exchange->receives != shared->receives,
        .heard_ms = shared->heard_ms,
        .pinged_ms = shared->pinged_ms,
        .progress_ms = channel_progress_ms(shared->channel),
        .load = shared->load,
        .size = exchange->size + channel_incoming_size(shared->channel),
    };
    /* On a busy machine, data may wait for a reader that does not run. */
    if (channel_state(shared->channel) == CHANNEL_OPEN &&
        socket_poll_one(channel_fd(shared->channel), SOCKET_IN, 0)) {
        signs.heard = true;
        signs.unread = true;
        signs.heard_ms = clock_monotonic_ms();
        signs.pinged_ms = 0;
    }
    unlock(shared);
    return signs;
}
