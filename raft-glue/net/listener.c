/* Accepts connections without a busy loop. */
#include "raft-glue/net/listener.h"

#include <errno.h>
#include <unistd.h>

#include "base/os/ip_socket.h"

#define ACCEPT_MAX 16u /* connections at a time, so that other handles of the loop get a turn */

void listener_init(struct listener *listener, uv_loop_t *loop)
{
    *listener = (struct listener){.fd = -1};
    (void)uv_timer_init(loop, &listener->retry); /* cannot fail */
    listener->retry.data = listener;
}

static void on_ready(uv_poll_t *poll, int status, int events);

static void on_retry(uv_timer_t *timer)
{
    struct listener *listener = timer->data;

    (void)uv_poll_start(&listener->poll, UV_READABLE, on_ready);
}

static void pause_accepting(struct listener *listener, int error)
{
    (void)uv_poll_stop(&listener->poll);
    (void)uv_timer_start(&listener->retry, on_retry, LISTENER_RETRY_MS, 0);
    if (!listener->paused) {
        listener->paused = true;
        listener->failed(listener, error);
    }
}

/* Returns true if only this connection failed, before it was accepted. The next one may be good. */
static bool concerns_one(int error)
{
    return error == EINTR || error == ECONNABORTED || error == EPROTO;
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct listener *listener = poll->data;

    (void)status;
    (void)events;
    for (unsigned i = 0; i < ACCEPT_MAX && !uv_is_closing((uv_handle_t *)poll); i++) {
        int fd = accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd >= 0) {
            listener->paused = false;
            listener->accepted(listener, fd);
        } else if (errno == EAGAIN) {
            return;
        } else if (!concerns_one(errno)) {
            pause_accepting(listener, uv_translate_sys_error(errno));
            return;
        }
    }
}

int listener_open(struct listener *listener, const struct sockaddr *address, socklen_t size,
                  int backlog)
{
    int fd = ip_socket_listen(address, size, backlog, IP_SOCKET_BOTH_FAMILIES);
    int rv;

    if (fd < 0) {
        return uv_translate_sys_error(errno);
    }
    rv = uv_poll_init(listener->retry.loop, &listener->poll, fd);
    if (rv != 0) {
        (void)close(fd);
        return rv;
    }
    listener->poll.data = listener;
    listener->fd = fd;
    return uv_poll_start(&listener->poll, UV_READABLE, on_ready);
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct listener *listener = handle->data;

    if (listener->closed != NULL) {
        listener->closed(listener);
    }
}

static void on_poll_closed(uv_handle_t *handle)
{
    struct listener *listener = handle->data;

    uv_close((uv_handle_t *)&listener->retry, on_timer_closed);
}

void listener_close(struct listener *listener, void (*closed)(struct listener *listener))
{
    listener->closed = closed;
    (void)uv_timer_stop(&listener->retry);
    if (listener->fd < 0) {
        uv_close((uv_handle_t *)&listener->retry, on_timer_closed);
        return;
    }
    uv_close((uv_handle_t *)&listener->poll, on_poll_closed);
    (void)close(listener->fd);
    listener->fd = -1;
}
