/* Hands requests from any thread to the thread of a libuv loop, in their order.
 *
 * It wakes the loop with an eventfd, not with uv_async_send(). The kernel often runs the woken
 * thread in place of the sender. libuv before 1.45 then spins until the sender has left
 * uv_async_send(), and that takes longer than most requests.
 *
 * Thread: inbox_post(), inbox_take_back() and inbox_wake() any; the others the loop's. */
#ifndef QH_NODE_INBOX_H
#define QH_NODE_INBOX_H

#include <pthread.h>
#include <stdatomic.h>
#include <uv.h>

#include "node/request/request.h"

struct inbox {
    void (*arrived)(void *data, struct request *list);
    void *data;
    unsigned count_max;
    int fd;
    uv_poll_t poll;
    atomic_uint waking; /* threads that have released the mutex and still need @fd */

    pthread_mutex_t mutex; /* protects the following */
    struct request *first, **tail;
    unsigned count;
    bool closed;
};

/* The loop calls @arrived with all requests that wait, linked by their member next. The list may be
 * empty. At most @count_max requests wait.
 * Errors: QH_ESYSTEM. */
QH_RESULT inbox_init(struct inbox *inbox, uv_loop_t *loop, unsigned count_max,
                     void (*arrived)(void *data, struct request *list), void *data);

/* Post one request, or several that are linked. Returns false if they do not fit or the inbox is
 * closed. The caller then still owns them. */
bool inbox_post(struct inbox *inbox, struct request *list);

/* Remove the waiting requests for which @wanted returns true, and return them in their order. */
struct request *inbox_take_back(struct inbox *inbox, bool (*wanted)(const struct request *request));

/* Make the loop call @arrived, also without a request. Does nothing if the inbox is closed. */
void inbox_wake(struct inbox *inbox);

/* Refuse further requests, and return those that still wait. Keep the memory of @inbox until the
 * loop has ended and no other thread has a request for it. */
struct request *inbox_close(struct inbox *inbox);

#endif
