/* Sends requests on a node's control socket, and reads the answers. See control.h. */
#include "cli/core/control.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "wire/frame.h"
#include "base/os/socket.h"

struct call {
    int fd;
    char *detail;
};

__attribute__((format(printf, 3, 4))) static enum qh_err
say(const struct call *call, enum qh_err err, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(call->detail, CONTROL_DETAIL_ROOM, format, arguments);
    va_end(arguments);
    return err;
}

static QH_RESULT connect_to(struct call *call, const char *path)
{
    enum qh_err err = socket_connect_local(path, true, &call->fd);
    int errnum = errno;

    if (err == QH_OK) {
        return QH_OK;
    }
    if (err == QH_EINVAL) {
        return say(call, err, "the socket's path is too long: %.150s", path);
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
        "its configuration with --config",
        path, strerror(errnum));
}

static QH_RESULT send_all(const struct call *call, const uint8_t *base, size_t size)
{
    while (size > 0) {
        ssize_t count = send(call->fd, base, size, MSG_NOSIGNAL);

        if (count < 0 && errno == EINTR) {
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
        struct pollfd ready = {.fd = call->fd, .events = POLLIN};
        int count = poll(&ready, 1, (int)CONTROL_WAIT_MS);
        ssize_t got;

        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count <= 0) {
            return say(call, QH_EUNKNOWN, "the node did not answer in time; look at its log");
        }
        got = recv(call->fd, base, size, 0);
        if (got < 0 && errno == EINTR) {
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
        return say(call, QH_ENOMEM, "the answer is too large");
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

static QH_RESULT converse(const struct call *call, const Quadhsm__Request *request,
                          void (*progress)(void *data, const char *text), void *data,
                          Quadhsm__Response **ret_response)
{
    Quadhsm__Request numbered = *request;
    Quadhsm__Response *response = NULL;
    struct buffer frame = {0};
    enum qh_err err;

    numbered.id = 1; /* a connection has one request at a time */
    err = wire_pack(&numbered.base, &frame);
    if (err != QH_OK) {
        return say(call, err, "the request is too large");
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
        err = say(call, (enum qh_err)response->error, "%s", response->detail);
        wire_message_free(&response->base);
        return err;
    }
    *ret_response = response;
    return QH_OK;
}

QH_RESULT control_call(const char *path, const Quadhsm__Request *request,
                       void (*progress)(void *data, const char *text), void *data,
                       Quadhsm__Response **ret_response, char ret_detail[CONTROL_DETAIL_ROOM])
{
    struct call call = {.fd = -1, .detail = ret_detail};
    enum qh_err err;

    ret_detail[0] = '\0';
    err = connect_to(&call, path);
    if (err == QH_OK) {
        err = converse(&call, request, progress, data, ret_response);
    }
    if (call.fd >= 0) {
        (void)close(call.fd);
    }
    return err;
}

QH_RESULT control_open(const char *path, struct control_link *ret_link)
{
    struct call call = {.fd = -1, .detail = ret_link->detail};
    enum qh_err err;

    ret_link->detail[0] = '\0';
    err = connect_to(&call, path);
    ret_link->fd = call.fd;
    return err;
}

void control_close(struct control_link *link)
{
    if (link->fd >= 0) {
        (void)close(link->fd);
        link->fd = -1;
    }
}

QH_RESULT control_ask(struct control_link *link, const Quadhsm__Request *request,
                      Quadhsm__Response **ret_response)
{
    const struct call call = {.fd = link->fd, .detail = link->detail};

    link->detail[0] = '\0';
    return converse(&call, request, NULL, NULL, ret_response);
}
