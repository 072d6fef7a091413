/* A listening socket in a libuv loop, for peers and for the control socket.
 *
 * uv_listen() is not used because it calls accept() without end while the process has no file
 * descriptor left. This listener waits for LISTENER_RETRY_MS and then tries again. Connections wait
 * in the kernel's queue meanwhile.
 *
 * Thread: that of the loop. */
#ifndef QH_GLUE_NET_LISTENER_H
#define QH_GLUE_NET_LISTENER_H

#include <stdbool.h>
#include <sys/socket.h>
#include <uv.h>

#define LISTENER_RETRY_MS 200u

/* Part of the owner's struct. The owner only reads its fields. */
struct listener {
    uv_timer_t retry;
    uv_poll_t poll;
    int fd; /* -1: not listening */
    bool paused;
    /* Called for each connection. It owns the descriptor @fd. */
    void (*accepted)(struct listener *listener, int fd);
    /* Called for the first failure since a connection was accepted. @error is a libuv code. */
    void (*failed)(struct listener *listener, int error);
    void (*closed)(struct listener *listener);
    void *data; /* the owner's */
};

/* The owner sets the callbacks and @data before it listens. */
void listener_init(struct listener *listener, uv_loop_t *loop);

/* Bind and listen. Returns 0 or a libuv code. After an error it may be called again. */
int listener_open(struct listener *listener, const struct sockaddr *address, socklen_t size,
                  int backlog);

/* @closed may be NULL. When it is called, the memory may be freed. */
void listener_close(struct listener *listener, void (*closed)(struct listener *listener));

#endif
