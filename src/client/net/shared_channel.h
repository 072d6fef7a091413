/* Shares one channel to a node between the threads of a process. Requests that are made at the same
 * moment go out in one TLS record, and one of the waiting threads receives the answers for all.
 * This thread is the reader. When the reader has its own answer, another waiting thread becomes the
 * reader.
 *
 * Threads that get their answers together usually ask again at once. Their new requests wait until
 * the last of these threads runs and sends them. If that thread stalls, a request that is made a
 * millisecond later sends them, or the reader after CHANNEL_WAIT_MS.
 *
 * An exchange is a request on a shared channel, and its answer:
 *
 *   shared_channel_begin() --> WAITING --> ANSWERED or FAILED --> shared_channel_end()
 *                       |                                  ^
 *                       +--- the caller has given up ------+
 *
 * Thread: any; an exchange belongs to one thread. Outside the gate (base/os/fork.h). The caller
 * makes sure that the channel exists; pool.h does this for calls. */
#ifndef QH_CLIENT_NET_SHARED_CHANNEL_H
#define QH_CLIENT_NET_SHARED_CHANNEL_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/os/thread.h"
#include "client/net/channel.h"
#include "client/policy/attempt.h"
#include "proto/quadhsm.pb-c.h"

struct shared_channel;

/* The pool's bookkeeping for one channel. The handle's lock protects it. */
struct shared_channel_note {
    unsigned calls;    /* the number of calls that use it */
    uint64_t since_ms; /* when the last of them ended */
    uint64_t opened_ms;
    bool alone;  /* reserved for one call */
    bool listed; /* further calls may use it */
};

enum exchange_state { EXCHANGE_WAITING, EXCHANGE_ANSWERED, EXCHANGE_FAILED };

/* How the exchange's thread waits. */
enum exchange_sleep { EXCHANGE_AWAKE, EXCHANGE_ASLEEP, EXCHANGE_POLLS };

struct exchange {
    struct shared_channel *shared;
    atomic_uint state;           /* enum exchange_state */
    Quadhsm__Response *response; /* in ANSWERED, until shared_channel_take() */

    /* Private to the channel. */
    struct exchange *next, **link; /* list of the waiting exchanges, oldest first */
    struct exchange *woken_next;
    uint64_t id;
    size_t size;       /* of its frame, in bytes */
    uint64_t place;    /* of its frame in the order of all frames of the channel */
    uint64_t receives; /* how often data had come from the node when the exchange began */
    enum exchange_sleep sleep;
    bool woken; /* @wake was posted, or is about to be */
    struct semaphore wake;
    int wakeup;
};

/* @channel may be in any state except FAILED.
 * Errors: QH_ENOMEM; the caller then still owns @channel.
 * Owns: *ret owns @channel. Release *ret with shared_channel_close(). */
QH_RESULT shared_channel_new(struct channel *channel, struct shared_channel **ret);
/* The channel must have no exchanges. NULL is allowed. */
void shared_channel_close(struct shared_channel *shared);

/* Send @frame, a request with this id. Ids must grow roughly from one exchange to the next. If the
 * channel has already failed, the exchange begins in FAILED.
 * Errors: QH_ENOMEM; the exchange has not begun then. */
QH_RESULT shared_channel_begin(struct shared_channel *shared, struct exchange *exchange,
                               const uint8_t *frame, size_t size, uint64_t id);
/* Wait until one of the exchanges is no longer WAITING, or until @until_ms
 * (clock_monotonic_ms()). It may return early. @count is not 0. */
void shared_channel_wait(struct exchange *const exchanges[], size_t count, uint64_t until_ms);
/* The same for any number of exchanges, also none. It also returns as soon as the descriptor
 * @interrupt is readable, and does not read it. */
void shared_channel_poll(struct exchange *const exchanges[], size_t count, int interrupt,
                         uint64_t until_ms);
/* Take the response. Only once, in ANSWERED.
 * Owns: release it with wire_message_free(). */
Quadhsm__Response *shared_channel_take(struct exchange *exchange);
/* End the exchange. An answer that was not taken or comes later is discarded. Returns true if the
 * node may have received the request, or may still receive it. Otherwise it is never sent. */
bool shared_channel_end(struct exchange *exchange);

/* For a thread that jumps (base/shield.h), and cannot end its exchange. Returns when no other
 * thread can still write to that exchange. */
void shared_channel_await_others(struct shared_channel *shared);

/* Returns true if the node may have received the request. */
bool shared_channel_sent(const struct exchange *exchange);

/* The signs of life on the channel of an exchange. Times are by clock_monotonic_ms(). */
struct attempt_signs shared_channel_signs(const struct exchange *exchange);
/* Ask the node for a sign of life, with a request that has this id. Its load goes into the signs.
 * Does nothing if the channel is not open, or is waiting for such a sign already. */
void shared_channel_ping(struct shared_channel *shared, uint64_t id);

/* Only without exchanges. Returns true if the node has not closed the connection. */
bool shared_channel_usable(struct shared_channel *shared);
struct shared_channel_note *shared_channel_note(struct shared_channel *shared);
/* Only for functions of channel.h that read constants: the certificate, the node's name (after an
 * answer) and the error (after a failed exchange). */
const struct channel *shared_channel_channel(const struct shared_channel *shared);

#endif
