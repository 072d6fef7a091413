/* Reads a connection's TLS records, frames, and the requests in them. */
#include <sodium.h>
#include <string.h>

#include "base/explain.h"
#include "node/port/conn_private.h"
#include "node/request/successor.h"
#include "wire/frame.h"
#include "wire/operation.h"
#include "wire/detail.h"

#define CONN_ROUNDS_MAX 8u /* records at a time, before other connections get a turn */
#define REQUEST_ID_TAG 1u  /* of Request.id */

/* Send an error as the last answer and end the connection, because a frame is malformed or too
 * large. */
static void refuse(struct conn *conn, enum qh_err err, const char *detail)
{
    conn_log_end(conn, err, detail);
    conn_put_error(conn, 0, err, detail);
    conn_end(conn);
}

static size_t frame_limit(const struct conn *conn)
{
    return conn->caller.cache.enrolled ? WIRE_FRAME_SIZE_MAX : CONN_FRAME_SIZE_UNKNOWN;
}

static bool is_enrolled(const struct conn *conn)
{
    const struct view *view = conn->service->node->view;
    VIEW_SCOPED;

    return view_keyring(view) != NULL &&
           directory_client(view_directory(view), conn->caller.principal.fingerprint) != NULL;
}

/* An enrolled client may begin with a large frame, so the client is looked up before its frame is
 * refused. */
static QH_RESULT read_header(struct conn *conn, const uint8_t *header, size_t *ret_size)
{
    enum qh_err err = wire_header_read(header, frame_limit(conn), ret_size);

    if (err != QH_OK && !conn->join && !conn->caller.cache.enrolled) {
        conn->caller.cache.enrolled = is_enrolled(conn);
        err = wire_header_read(header, frame_limit(conn), ret_size);
    }
    return err;
}

/* The answer has the request's id, because clients accept only an answer with that id. */
static void refuse_over_quota(struct conn *conn, const Quadhsm__Request *message)
{
    conn_log_end(conn, QH_EBUSY, CONN_QUOTA_TEXT);
    conn_put_error(
        conn, message->id, QH_EBUSY,
        detail_mark(
            DETAIL_REASON_CLIENT,
            explain_text("this certificate has too many connections to this node; the limit is %u: "
                         "raise limits.connections_per_client in the node's configuration",
                         conn->service->node->config->client_connections_max)));
    conn_end(conn);
}

/* A stranger has no certificate, so only the operations of joiners are parsed for it. To a message
 * without fields, the parser hands all fields as unread bytes. Returns true if it has answered. */
static bool refuse_stranger(struct conn *conn, struct bytes body)
{
    static const ProtobufCMessageDescriptor opaque = {.magic = PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC,
                                                      .sizeof_message = sizeof(ProtobufCMessage)};
    MESSAGE_SCOPED ProtobufCMessage *outer = NULL;
    enum qh_err err = wire_unpack_whole(&opaque, body, &outer);
    bool foreign = false;
    uint64_t id = 0;

    if (err != QH_OK) {
        refuse(conn, err, "the frame holds no request");
        return true;
    }
    for (unsigned i = 0; i < outer->n_unknown_fields; i++) {
        const ProtobufCMessageUnknownField *field = &outer->unknown_fields[i];
        const struct operation *operation = operation_find(field->tag);

        foreign = foreign || (operation != NULL && (operation->from & OPERATION_FROM_JOINER) == 0);
        for (size_t at = field->len; field->tag == REQUEST_ID_TAG && at > 0; at--) {
            id = id << 7 | (field->data[at - 1] & 0x7fu); /* a varint */
        }
    }
    if (foreign) {
        conn_put_error(conn, id, QH_EPERM,
                       "this operation is not available on this kind of connection");
    }
    return foreign;
}

static void take_frame(struct conn *conn, struct bytes body)
{
    ProtobufCMessage *message = NULL;
    struct request *request;
    bool slow;
    enum qh_err err = wire_unpack_whole(&quadhsm__request__descriptor, body, &message);

    if (err != QH_OK) {
        refuse(conn, err, "the frame holds no request");
        return;
    }
    if (conn->refused) {
        refuse_over_quota(conn, (Quadhsm__Request *)message);
        wire_message_free(message);
        return;
    }
    if (conn->successor != NULL && successor_offer(conn->service->node->view, &conn->successor)) {
        conn_put_error(
            conn, ((Quadhsm__Request *)message)->id, QH_EBUSY,
            detail_mark(DETAIL_REASON_CLIENT,
                        "this node lacks the renewal of the client's certificate, and needs a "
                        "majority of the voters to record it: try again"));
        wire_message_free(message);
        return;
    }
    request = request_new(&conn->caller, (Quadhsm__Request *)message);
    if (request == NULL) {
        conn_put_error(conn, ((Quadhsm__Request *)message)->id, QH_ENOMEM, "");
        wire_message_free(message);
        return;
    }
    request->size = body.size;
    conn->in_flight++;
    conn->in_flight_size += body.size;
    conn->service->in_flight++;
    conn->active_ms = uv_now(&conn->service->loop);
    busy_poll_request(&conn->service->busy_poll, (uintptr_t)conn);
    slow = request->message->work_ms > 0;
    request_submit(request);
    if (slow) {
        conn_put_progress(conn); /* before the client asks another node */
    }
}

/* Process the complete frames in @input, and return the number of bytes consumed. */
static size_t take_frames(struct conn *conn, struct bytes input)
{
    size_t taken = 0;

    while (conn->state == CONN_OPEN && input.size - taken >= FRAME_HEADER_SIZE) {
        const uint8_t *header = input.base + taken;
        struct bytes body;
        size_t size;

        if (conn_full(conn)) {
            conn->paused = true;
            break;
        }
        if (read_header(conn, header, &size) != QH_OK) {
            refuse(conn, QH_ELIMIT, explain_take_limit());
            break;
        }
        if (input.size - taken - FRAME_HEADER_SIZE < size) {
            break;
        }
        taken += FRAME_HEADER_SIZE + size;
        body = (struct bytes){header + FRAME_HEADER_SIZE, size};
        if (!conn->join || !refuse_stranger(conn, body)) {
            take_frame(conn, body);
        }
    }
    return taken;
}

/* The bytes of the first frame of @input, if they are known and allowed, or else 0. */
static size_t announced_size(const struct conn *conn, struct bytes input)
{
    struct bytes_reader reader;
    size_t size;

    bytes_reader_init(&reader, input.base, input.size);
    size = bytes_read_u32(&reader);
    return !reader.failed && size <= frame_limit(conn) ? FRAME_HEADER_SIZE + size : 0;
}

/* Buffer the start of an incomplete frame, or input that arrived after the connection was paused.
 * A new buffer has room for the whole frame, so a large one is not copied while it grows. */
static void keep(struct conn *conn, struct bytes rest)
{
    size_t expected = conn->in.size == 0 ? announced_size(conn, rest) : 0;
    uint8_t *room;

    if (conn->state != CONN_OPEN || rest.size == 0) {
        return;
    }
    room = wire_buffer_reserve(&conn->in, expected > rest.size ? expected : rest.size);
    if (room == NULL) {
        conn_fail(conn, QH_ENOMEM, "no room for a request");
        return;
    }
    memcpy(room, rest.base, rest.size);
    conn->in.size += rest.size;
}

static void take_kept(struct conn *conn)
{
    size_t taken = take_frames(conn, wire_buffer_bytes(&conn->in));

    if (conn->state == CONN_OPEN) {
        wire_buffer_drop(&conn->in, taken);
    }
}

static void feed(struct conn *conn, struct bytes input)
{
    if (conn->in.size > 0) {
        keep(conn, input);
        take_kept(conn);
    } else {
        size_t taken = take_frames(conn, input);

        keep(conn, (struct bytes){input.base + taken, input.size - taken});
    }
}

/* Read one TLS record. Returns false if no record can be read now. */
static bool read_record(struct conn *conn)
{
    struct service *service = conn->service;
    int size;

    conn_forget_errors();
    conn->buffered = true;
    size = SSL_read(conn->ssl, service->plain, sizeof service->plain);
    if (size <= 0) {
        int reason = SSL_get_error(conn->ssl, size);

        if (reason == SSL_ERROR_WANT_WRITE) {
            conn->wants_write = true;
        } else if (reason != SSL_ERROR_WANT_READ) {
            conn_lost(conn, size);
        }
        return false;
    }
    conn->records++;
    feed(conn, (struct bytes){service->plain, (size_t)size});
    sodium_memzero(service->plain, (size_t)size);
    return true;
}

/* Polling is level-triggered, so data left in the socket causes another callback. Data left in
 * OpenSSL's buffer does not, so the connection is marked for resumption. */
void conn_read(struct conn *conn)
{
    for (unsigned i = 0; i < CONN_ROUNDS_MAX; i++) {
        if (conn->state != CONN_OPEN || conn->paused || !read_record(conn)) {
            break;
        }
        if (conn->state != CONN_OPEN || !SSL_has_pending(conn->ssl)) {
            break;
        }
        if (i == CONN_ROUNDS_MAX - 1) {
            conn_mark_resume(conn);
        }
    }
    conn_watch(conn);
}

static void conn_resume(struct conn *conn)
{
    conn->paused = conn_full(conn);
    if (!conn->paused && conn->in.size > 0) {
        take_kept(conn);
    }
    if (conn->state == CONN_OPEN && !conn->paused && SSL_has_pending(conn->ssl)) {
        conn_read(conn);
    }
    conn_watch(conn);
}

void conn_resume_all(struct service *service)
{
    unsigned count = 0;

    (void)uv_idle_stop(&service->again);
    for (const struct conn *conn = TAILQ_FIRST(&service->resume); conn != NULL;
         conn = TAILQ_NEXT(conn, in_resume)) {
        count++;
    }
    /* Connections that are marked during this loop go to the end of the list and wait for the next
     * call. */
    for (; count > 0 && !TAILQ_EMPTY(&service->resume); count--) {
        struct conn *conn = TAILQ_FIRST(&service->resume);

        TAILQ_REMOVE(&service->resume, conn, in_resume);
        conn->resuming = false;
        if (conn->state == CONN_OPEN) {
            conn_resume(conn);
        }
    }
}
