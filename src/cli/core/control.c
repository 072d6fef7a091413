/* Sends requests on a node's control socket, and reads the answers. See control.h. */
#include "cli/core/control.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/socket.h"
#include "base/os/thread.h"
#include "base/text.h"
#include "client/core/message.h"
#include "wire/frame.h"
#include "client/core/error.h"

#define STEPS 10u /* of a silence; a ping is sent after each, unless one is unanswered */

#define FROZEN                                                                                  \
    "the node has not answered for %u seconds: quadhsmd is frozen or waits for its disk; look " \
    "at its process and its log, and restart it"

struct call {
    int fd;
    char *detail;
    const char *path;
    unsigned silence_ms;
    bool harmless; /* the request changes nothing */
};

__attribute__((format(printf, 3, 4))) static enum qh_err
say(const struct call *call, enum qh_err err, const char *format, ...)
{
    TEXT_FORMAT(call->detail, CONTROL_DETAIL_ROOM, format);
    return err;
}

/* A daemon that accepts no connections fills the socket's backlog, which gives EAGAIN. */
static QH_RESULT connect_to(struct call *call)
{
    const char *path = call->path;
    enum qh_err err = socket_connect_local(path, false, &call->fd);
    int errnum = errno;

    for (unsigned i = 0; i < STEPS * STEPS && err == QH_ECONN && errnum == EAGAIN; i++) {
        thread_sleep_us(UINT64_C(1000) * call->silence_ms / (STEPS * STEPS));
        err = socket_connect_local(path, false, &call->fd);
        errnum = errno;
    }
    if (err == QH_OK) {
        return QH_OK;
    }
    if (err == QH_ECONN && errnum == EAGAIN) {
        return say(call, QH_ETIMEOUT, FROZEN, call->silence_ms / 1000);
    }
    if (err == QH_EINVAL) {
        return say(call, err, "the socket's path is too long; the limit is 107 bytes: %.150s",
                   path);
    }
    if (err == QH_ESYSTEM) {
        return say(call, err, "no socket: %s", strerror(errnum));
    }
    if (errnum == EACCES || errnum == EPERM) {
        return say(call, QH_EPERM, "you may not use %.110s: run this as the node's user", path);
    }
    return say(
        call, QH_ECONN,
        "nobody listens at %.110s (%s): start quadhsmd, or name its socket with --control or "
        "its configuration with --config; if quadhsmd runs already, it may still wait for its disk",
        path, strerror(errnum));
}

/* Send a ping on a connection of its own, because a connection has one request at a time. Returns
 * the connection, or -1. */
static int begin_ping(const struct call *call)
{
    Quadhsm__Ping ping = QUADHSM__PING__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(PING, ping, &ping);
    SCOPED(wire_frame_free) struct buffer frame = {0};
    int fd = -1;

    request.id = 1;
    if (wire_pack(&request.base, &frame) == QH_OK &&
        socket_connect_local(call->path, false, &fd) == QH_OK) {
        (void)socket_send(fd, frame.base, frame.size); /* a failure shows in poll() */
    }
    return fd;
}

static enum qh_err give_up(const struct call *call, bool frozen)
{
    if (!frozen) {
        return say(call, QH_EUNKNOWN, "the node did not answer in time; look at its log");
    }
    return say(call, call->harmless ? QH_ETIMEOUT : QH_EUNKNOWN, FROZEN "%s",
               call->silence_ms / 1000,
               call->harmless ? "" : ". If it continues instead, it may still carry this out");
}

/* Wait for @events on the connection, as long as the daemon answers pings. This counts steps and
 * not time, so that the time for which the command itself is suspended does not count. */
static QH_RESULT await(const struct call *call, short events)
{
    struct socket_poll fds[] = {{.fd = call->fd, .events = events},
                                {.fd = -1, .events = SOCKET_IN}};
    unsigned step_ms = call->silence_ms / STEPS;
    unsigned waited_ms = 0, silent_steps = 0;

    while (fds[0].ready == 0 && silent_steps < STEPS && waited_ms < CONTROL_WAIT_MS) {
        bool any;

        errno = 0;
        any = socket_poll(fds, 2, (int)step_ms);
        if (any && fds[1].ready != 0) {
            socket_close(fds[1].fd);
            fds[1].fd = -1;
            silent_steps = 0;
        } else if (!any && errno != EINTR) {
            waited_ms += step_ms;
            silent_steps++;
            fds[1].fd = fds[1].fd >= 0 ? fds[1].fd : begin_ping(call);
        }
    }
    if (fds[1].fd >= 0) {
        socket_close(fds[1].fd);
    }
    return fds[0].ready != 0 ? QH_OK : give_up(call, silent_steps == STEPS);
}

static QH_RESULT send_all(const struct call *call, const uint8_t *base, size_t size)
{
    while (size > 0) {
        enum qh_err err = await(call, SOCKET_OUT);
        ptrdiff_t count;

        if (err != QH_OK) {
            return err;
        }
        count = socket_send(call->fd, base, size);
        if (count < 0 && (errno == EINTR || errno == EAGAIN)) {
            continue;
        }
        if (count < 0) {
            return say(call, QH_ECONN, "the node closed the connection: %s", strerror(errno));
        }
        base += count;
        size -= (size_t)count;
    }
    return QH_OK;
}

static QH_RESULT receive_all(const struct call *call, uint8_t *base, size_t size)
{
    while (size > 0) {
        enum qh_err err = await(call, SOCKET_IN);
        ptrdiff_t got;

        if (err != QH_OK) {
            return err;
        }
        got = socket_receive(call->fd, base, size, false);
        if (got < 0 && (errno == EINTR || errno == EAGAIN)) {
            continue;
        }
        if (got <= 0) {
            return say(call, QH_EUNKNOWN,
                       "the node closed the connection without an answer; look at its log");
        }
        base += got;
        size -= (size_t)got;
    }
    return QH_OK;
}

static QH_RESULT receive(const struct call *call, Quadhsm__Response **ret_response)
{
    uint8_t header[FRAME_HEADER_SIZE];
    ProtobufCMessage *message = NULL;
    uint8_t *body = NULL;
    size_t size = 0;
    enum qh_err err = receive_all(call, header, sizeof(header));

    if (err != QH_OK) {
        return err;
    }
    if (wire_header_read(header, WIRE_FRAME_SIZE_MAX, &size) != QH_OK) {
        return say(call, QH_EMALFORMED, "the socket does not belong to a node of Quadhsm");
    }
    body = malloc(size);
    if (body == NULL) {
        return say(call, QH_ENOMEM, "there is no memory for the answer");
    }
    err = receive_all(call, body, size);
    if (err == QH_OK) {
        err = wire_unpack(&quadhsm__response__descriptor,
                          (struct bytes){.base = body, .size = size}, &message);
        if (err != QH_OK) {
            err = say(call, err, "the node's answer cannot be read: use the same version");
        }
    }
    wire_free(body, size);
    if (err == QH_OK) {
        *ret_response = (Quadhsm__Response *)message;
    }
    return err;
}

/* Some requests keep the daemon's control thread busy with the whole data directory. */
static void fit_to_request(struct call *call, const Quadhsm__Request *request)
{
    Quadhsm__Request__OpCase op = request->op_case;

    if (op == QUADHSM__REQUEST__OP_NODE_INIT || op == QUADHSM__REQUEST__OP_NODE_JOIN ||
        op == QUADHSM__REQUEST__OP_NODE_ZEROIZE) {
        call->silence_ms *= CONTROL_SILENCE_DISK_FACTOR;
    }
    call->harmless = op == QUADHSM__REQUEST__OP_NODE_STATUS ||
                     op == QUADHSM__REQUEST__OP_CLUSTER_STATUS ||
                     op == QUADHSM__REQUEST__OP_BACKUP_READ;
}

static QH_RESULT converse(struct call *call, const Quadhsm__Request *request,
                          void (*progress)(void *data, const char *text), void *data,
                          Quadhsm__Response **ret_response)
{
    Quadhsm__Request numbered = *request;
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    struct buffer frame = {0};
    enum qh_err err;

    fit_to_request(call, request);
    numbered.id = 1; /* a connection has one request at a time */
    err = wire_pack(&numbered.base, &frame);
    if (err != QH_OK) {
        return err;
    }
    err = send_all(call, frame.base, frame.size);
    wire_frame_free(&frame);
    if (err == QH_OK) {
        err = receive(call, &response);
    }
    while (err == QH_OK && response != NULL && response->progress) {
        if (progress != NULL) {
            progress(data, response->detail);
        }
        wire_message_free(&response->base);
        response = NULL;
        err = receive(call, &response);
    }
    if (err != QH_OK || response == NULL) {
        return err;
    }
    if (response->error != QH_OK) {
        error_add_reason(detail_reason_of(response->error, response->reason, response->detail));
        return say(call, (enum qh_err)response->error, "%s", response->detail);
    }
    *ret_response = response;
    response = NULL;
    return QH_OK;
}

QH_RESULT control_call(const char *path, const Quadhsm__Request *request,
                       void (*progress)(void *data, const char *text), void *data,
                       Quadhsm__Response **ret_response, char ret_detail[CONTROL_DETAIL_ROOM])
{
    struct call call = {
        .fd = -1, .detail = ret_detail, .path = path, .silence_ms = CONTROL_SILENCE_MS};
    enum qh_err err;

    ret_detail[0] = '\0';
    error_set_reason(DETAIL_REASON_NONE);
    err = connect_to(&call);
    if (err == QH_OK) {
        err = converse(&call, request, progress, data, ret_response);
    }
    if (call.fd >= 0) {
        socket_close(call.fd);
    }
    return err;
}

QH_RESULT control_open(const char *path, struct control_link *ret_link)
{
    struct call call = {
        .fd = -1, .detail = ret_link->detail, .path = path, .silence_ms = CONTROL_SILENCE_MS};
    enum qh_err err;

    ret_link->detail[0] = '\0';
    err = connect_to(&call);
    ret_link->fd = call.fd;
    ret_link->silence_ms = call.silence_ms;
    (void)snprintf(ret_link->path, sizeof ret_link->path, "%s", path);
    return err;
}

void control_close(struct control_link *link)
{
    if (link->fd >= 0) {
        socket_close(link->fd);
        link->fd = -1;
    }
}

QH_RESULT control_ask(struct control_link *link, const Quadhsm__Request *request,
                      Quadhsm__Response **ret_response)
{
    struct call call = {
        .fd = link->fd, .detail = link->detail, .path = link->path, .silence_ms = link->silence_ms};

    link->detail[0] = '\0';
    error_set_reason(DETAIL_REASON_NONE);
    return converse(&call, request, NULL, NULL, ret_response);
}
