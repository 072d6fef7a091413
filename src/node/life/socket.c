/* The node's Unix socket, for operations that must work without a cluster or a client. It uses the
 * same frames and messages as the client port. Its mode is 0600, so only root and the daemon's own
 * user can open it. Each connection has one request at a time. */
#include "node/life/socket.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/socket.h"
#include "hsm/ticket.h"
#include "node/control/control_private.h"
#include "raft-glue/net/listener.h"
#include "wire/frame.h"
#include "wire/detail.h"

#define SOCKET_CONNECTIONS_MAX 32u
#define SOCKET_BACKLOG 16
#define SOCKET_FRAME_SIZE_MAX 65536u

struct control_socket {
    struct control *control;
    struct listener listener;
    unsigned client_count;
};

/*    READING --> RUNNING --> READING ...
 *       |           |
 *       +-----------+--> CLOSED, freed when the handle is closed and nothing runs */
struct socket_client {
    struct caller caller; /* first, so that request->caller points to the whole */
    struct control_socket *socket;
    uv_pipe_t pipe;
    uint8_t input[FRAME_HEADER_SIZE + SOCKET_FRAME_SIZE_MAX];
    size_t input_size;
    bool running; /* a request in progress points to this client */
    bool closed;  /* libuv has closed the handle */
    bool closing;
};

struct socket_write {
    uv_write_t write;
    struct buffer frame;
};

static void client_release(struct socket_client *client)
{
    if (client->closed && !client->running) {
        wire_free(client, sizeof *client); /* wiped, because the input may contain a PIN */
    }
}

static void on_client_closed(uv_handle_t *handle)
{
    struct socket_client *client = handle->data;

    client->closed = true;
    client->socket->client_count--;
    client_release(client);
}

static void client_close(struct socket_client *client)
{
    if (!client->closing) {
        client->closing = true;
        uv_close((uv_handle_t *)&client->pipe, on_client_closed);
    }
}

static void on_written(uv_write_t *write, int status)
{
    struct socket_write *context = write->data;

    (void)status; /* on_read() notices a client that has disconnected */
    wire_frame_free(&context->frame);
    free(context);
}

static void client_send(struct socket_client *client, const Quadhsm__Response *response)
{
    struct socket_write *context = calloc(1, sizeof *context);

    if (context != NULL && wire_pack(&response->base, &context->frame) == QH_OK) {
        uv_buf_t buffer = uv_buf_init((char *)context->frame.base, (unsigned)context->frame.size);

        context->write.data = context;
        if (uv_write(&context->write, (uv_stream_t *)&client->pipe, &buffer, 1, on_written) == 0) {
            return;
        }
        wire_frame_free(&context->frame);
    }
    free(context);
    client_close(client);
}

static void send_error(struct socket_client *client, enum qh_err err, const char *detail)
{
    Quadhsm__Response response;

    quadhsm__response__init(&response);
    response.error = (uint32_t)err;
    response.detail = wire_borrow(detail);
    response.reason = detail_marked_reason(detail);
    client_send(client, &response);
}

static void take_requests(struct socket_client *client);

/* Thread: control. */
static void deliver_here(struct request *request)
{
    struct socket_client *client = (struct socket_client *)request->caller;

    client->running = false;
    if (!client->closing) {
        if (request->response != NULL) {
            client_send(client, request->response);
        } else {
            send_error(client, QH_ENOMEM, "the node is out of memory");
        }
        take_requests(client);
    }
    request_free(request);
    client_release(client);
}

/* Thread: the one that answered the request. */
static void deliver(struct request *request)
{
    request_return(request, deliver_here);
}

static void progress(struct request *request, const char *what)
{
    struct socket_client *client = (struct socket_client *)request->caller;
    Quadhsm__Response response;

    quadhsm__response__init(&response);
    if (!client->closing) {
        response.id = request->message->id;
        response.progress = true;
        response.detail = wire_borrow(what);
        client_send(client, &response);
    }
}

static void run_message(struct socket_client *client, Quadhsm__Request *message)
{
    struct request *request = request_new(&client->caller, message);

    if (request == NULL) {
        wire_message_free(&message->base);
        send_error(client, QH_ENOMEM, "the node is out of memory");
        return;
    }
    client->running = true;
    request_submit(request);
}

/* Run the next request, if the buffer holds a complete frame. */
static void take_requests(struct socket_client *client)
{
    ProtobufCMessage *message;
    size_t size;
    enum qh_err err;

    if (client->running || client->closing || client->input_size < FRAME_HEADER_SIZE) {
        return;
    }
    err = wire_header_read(client->input, SOCKET_FRAME_SIZE_MAX, &size);
    if (err != QH_OK) {
        send_error(client, err, "a request on the control socket has at most 65536 bytes");
        client_close(client);
        return;
    }
    if (client->input_size < FRAME_HEADER_SIZE + size) {
        return;
    }
    err = wire_unpack(&quadhsm__request__descriptor,
                      (struct bytes){client->input + FRAME_HEADER_SIZE, size}, &message);
    client->input_size -= FRAME_HEADER_SIZE + size;
    memmove(client->input, client->input + FRAME_HEADER_SIZE + size, client->input_size);
    if (err != QH_OK) {
        send_error(client, err, "the request is not understood: use the command of this version");
        client_close(client);
        return;
    }
    run_message(client, (Quadhsm__Request *)message);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buffer)
{
    struct socket_client *client = handle->data;

    (void)suggested;
    *ret_buffer = uv_buf_init((char *)client->input + client->input_size,
                              (unsigned)(sizeof client->input - client->input_size));
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
    struct socket_client *client = stream->data;

    (void)buffer;
    if (count < 0) {
        client_close(client);
        return;
    }
    client->input_size += (size_t)count;
    take_requests(client);
}

/* Each connection has a random identity, to which its logins are bound. */
static void caller_init(struct caller *caller, struct node *node)
{
    caller->node = node;
    caller->principal.origin = REQUEST_FROM_CONTROL;
    randombytes_buf(caller->principal.client, sizeof caller->principal.client);
    local_admin_fingerprint(caller->principal.client, caller->principal.fingerprint);
    caller->resume = request_resume_on_control;
    caller->deliver = deliver;
    caller->progress = progress;
}

static void on_accepted(struct listener *listener, int fd)
{
    struct control_socket *control_socket = listener->data;
    struct socket_client *client = calloc(1, sizeof *client);

    if (client == NULL) {
        (void)close(fd);
        return;
    }
    client->socket = control_socket;
    caller_init(&client->caller, control_socket->control->node);
    client->pipe.data = client;
    (void)uv_pipe_init(control_socket->control->loop, &client->pipe, 0);
    control_socket->client_count++;
    if (uv_pipe_open(&client->pipe, fd) != 0) {
        (void)close(fd);
        client_close(client);
        return;
    }
    if (control_socket->client_count > SOCKET_CONNECTIONS_MAX ||
        uv_read_start((uv_stream_t *)&client->pipe, on_alloc, on_read) != 0) {
        client_close(client);
    }
}

static void on_accept_failed(struct listener *listener, int error)
{
    (void)listener;
    log_warning("cannot accept connections at the control socket: %s; trying again",
                uv_strerror(error));
}

/* Only a socket that a dead daemon has left may be removed. Any other file must stay. */
static bool is_other_file(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && !S_ISSOCK(status.st_mode);
}

/* Return true if a daemon listens on the socket at @path. */
static bool is_answered(const char *path)
{
    FD_SCOPED int fd = -1;

    return socket_connect_local(path, false, &fd) == QH_OK;
}

/* Returns 0 or an error of libuv. */
static int listen_at(struct control_socket *control_socket, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int rv;

    if (unlink(path) != 0 && errno == EROFS) {
        return UV_EROFS;
    }
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    rv = listener_open(&control_socket->listener, (const struct sockaddr *)&address, sizeof address,
                       SOCKET_BACKLOG);
    return rv == 0 && chmod(path, 0600) != 0 ? -errno : rv;
}

/* A member serves its clients without the socket. */
static bool can_wait(const struct control *control, int rv)
{
    return control->replica != NULL && (rv == UV_ENOSPC || rv == UV_EROFS || rv == -EDQUOT);
}

QH_RESULT control_socket_open(struct control *control)
{
    const struct node_config *config = control->node->config;
    const char *path = config->control;
    int rv;

    if (mkdir(config->data, 0700) != 0 && errno != EEXIST) {
        log_error("cannot make the data directory: %s dir=%s", strerror(errno), config->data);
        return err_from_errno(errno);
    }
    if (is_other_file(path)) {
        log_error("the control socket's path is taken by something that is not a socket: path=%s",
                  path);
        return QH_EEXIST;
    }
    if (is_answered(path)) {
        log_error("another daemon listens on the control socket: path=%s", path);
        return QH_EEXIST;
    }
    control->socket = calloc(1, sizeof *control->socket);
    if (control->socket == NULL) {
        return QH_ENOMEM;
    }
    control->socket->control = control;
    listener_init(&control->socket->listener, control->loop);
    control->socket->listener.accepted = on_accepted;
    control->socket->listener.failed = on_accept_failed;
    control->socket->listener.data = control->socket;
    rv = listen_at(control->socket, path);
    if (can_wait(control, rv)) {
        log_error("the node runs without its control socket until that can be made: %s path=%s; "
                  "to unlock or ask the node before, set control: to a path in /run and restart it",
                  strerror(-rv), path);
    } else if (rv != 0) {
        log_error("cannot listen on the control socket: %s path=%s", uv_strerror(rv), path);
        return QH_ESYSTEM;
    }
    return QH_OK;
}

static void open_later(struct job *job)
{
    struct control_socket *control_socket = job->control->socket;
    const char *path = job->node->config->control;

    if (control_socket != NULL && control_socket->listener.fd < 0 && !is_other_file(path) &&
        !is_answered(path) && listen_at(control_socket, path) == 0) {
        log_info("the control socket is open: path=%s", path);
    }
}

const struct job_type control_socket_job = {.every_ms = 1000, .run = open_later};

void control_socket_close(struct control *control)
{
    if (control->socket != NULL && control->socket->listener.fd >= 0) {
        listener_close(&control->socket->listener, NULL);
        (void)unlink(control->node->config->control);
    }
}
