/* Unary gRPC calls on nghttp2. See grpc.h. */
#include "gateway/kubernetes/grpc.h"

#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/number.h"
#include "base/text.h"
#include "gateway/core/wipe.h"

#define PREFIX_SIZE 5u /* of a message: a flag for compression, and a big-endian size */
#define FRAME_HEADER_SIZE 9u
#define HEADER_OVERHEAD 32u /* RFC 9113, 6.5.2 */
#define OUTPUT_ROOM 16384u
#define CONTENT_TYPE "application/grpc"

/*   RECEIVING -> COMPLETE -> TAKEN -> ANSWERING
 *       |                                ^
 *       +------------ refused -----------+        The peer can cancel a stream in each state. */
enum stream_state { STREAM_RECEIVING, STREAM_COMPLETE, STREAM_TAKEN, STREAM_ANSWERING };

struct stream {
    int32_t id;
    enum stream_state state;
    uint64_t since_ms; /* when the request or the answer began */
    size_t headers_size;
    bool is_post, is_grpc, has_method;
    unsigned method;
    uint8_t body[PREFIX_SIZE + GRPC_MESSAGE_SIZE_MAX]; /* the request, and then the answer */
    size_t size, sent;
};

struct grpc {
    nghttp2_session *session;
    const char *const *paths;
    uint64_t now_ms;
    uint64_t active_ms; /* when the connection or its last call began, or that call ended */
    bool greeted, ended;
    struct stream *streams[GRPC_STREAMS_MAX]; /* the oldest first */
    unsigned stream_count;
    uint8_t output[OUTPUT_ROOM];
    size_t output_size;
};

/* ---- streams ---- */

static unsigned stream_index(const struct grpc *grpc, int32_t id)
{
    unsigned index = 0;

    while (index < grpc->stream_count && grpc->streams[index]->id != id) {
        index++;
    }
    return index;
}

static struct stream *stream_in(const struct grpc *grpc, int32_t id, enum stream_state state)
{
    unsigned index = stream_index(grpc, id);

    return index < grpc->stream_count && grpc->streams[index]->state == state ? grpc->streams[index]
                                                                              : NULL;
}

static void stream_move(struct stream *stream, enum stream_state state)
{
    QH_ASSERT(state == stream->state + 1 ||
              (stream->state == STREAM_RECEIVING && state == STREAM_ANSWERING));
    stream->state = state;
}

static void stream_remove(struct grpc *grpc, unsigned index)
{
    wipe_free(grpc->streams[index]);
    grpc->stream_count--;
    for (unsigned i = index; i < grpc->stream_count; i++) {
        grpc->streams[i] = grpc->streams[i + 1];
    }
}

/* ---- answers ---- */

static nghttp2_nv header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name),
                        strlen(value), NGHTTP2_NV_FLAG_NONE};
}

/* HTTP/2 forbids a blank at either end of a value. */
static void percent_encode(const char *text, char ret_text[3 * GRPC_TEXT_ROOM])
{
    size_t at = 0;

    for (size_t i = 0; text[i] != '\0' && i + 1 < GRPC_TEXT_ROOM; i++) {
        unsigned char byte = (unsigned char)text[i];

        if (byte < ' ' || byte > '~' || byte == '%' ||
            (byte == ' ' && (i == 0 || text[i + 1] == '\0'))) {
            at += (size_t)snprintf(ret_text + at, 4, "%%%02X", byte);
        } else {
            ret_text[at++] = (char)byte;
        }
    }
    ret_text[at] = '\0';
}

static void begin_answer(struct grpc *grpc, struct stream *stream, const nghttp2_nv *headers,
                         size_t count, const nghttp2_data_provider *body)
{
    stream_move(stream, STREAM_ANSWERING);
    stream->since_ms = grpc->now_ms;
    grpc->ended |= nghttp2_submit_response(grpc->session, stream->id, headers, count, body) != 0;
}

/* Send an answer of the form "Trailers-Only". */
static void refuse(struct grpc *grpc, struct stream *stream, const char *http_status,
                   enum grpc_status status, const char *text)
{
    char number[12], encoded[3 * GRPC_TEXT_ROOM];

    (void)snprintf(number, sizeof number, "%u", (unsigned)status);
    percent_encode(text, encoded);

    const nghttp2_nv headers[] = {header(":status", http_status),
                                  header("content-type", CONTENT_TYPE),
                                  header("grpc-accept-encoding", "identity"),
                                  header("grpc-status", number), header("grpc-message", encoded)};

    begin_answer(grpc, stream, headers, sizeof headers / sizeof headers[0], NULL);
}

static void refuse_size(struct grpc *grpc, struct stream *stream, const char *what, unsigned limit)
{
    char text[GRPC_TEXT_ROOM];

    (void)snprintf(text, sizeof text, "the gateway takes at most %u bytes of %s; send less", limit,
                   what);
    refuse(grpc, stream, "200", GRPC_RESOURCE_EXHAUSTED, text);
}

/* Only announce the next part of an answer. on_send_data() copies it. */
static ssize_t on_read_answer(nghttp2_session *session, int32_t id, uint8_t *unused, size_t room,
                              uint32_t *flags, nghttp2_data_source *source, void *data)
{
    const struct stream *stream = source->ptr;
    const nghttp2_nv trailer = header("grpc-status", "0");
    size_t left = stream->size - stream->sent;

    (void)unused;
    (void)data;
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (left > room) {
        return (ssize_t)room;
    }
    *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    return nghttp2_submit_trailer(session, id, &trailer, 1) == 0 ? (ssize_t)left
                                                                 : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static ssize_t on_send(nghttp2_session *session, const uint8_t *base, size_t size, int flags,
                       void *data)
{
    struct grpc *grpc = data;
    size_t room = OUTPUT_ROOM - grpc->output_size;

    (void)session;
    (void)flags;
    size = size < room ? size : room;
    memcpy(grpc->output + grpc->output_size, base, size);
    grpc->output_size += size;
    return size > 0 ? (ssize_t)size : NGHTTP2_ERR_WOULDBLOCK;
}

static int on_send_data(nghttp2_session *session, nghttp2_frame *frame, const uint8_t *frame_header,
                        size_t size, nghttp2_data_source *source, void *data)
{
    struct grpc *grpc = data;
    struct stream *stream = stream_in(grpc, frame->hd.stream_id, STREAM_ANSWERING);

    (void)source;
    if (stream == NULL) {
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    if (OUTPUT_ROOM - grpc->output_size < FRAME_HEADER_SIZE + size) {
        return NGHTTP2_ERR_WOULDBLOCK;
    }
    (void)on_send(session, frame_header, FRAME_HEADER_SIZE, 0, grpc);
    (void)on_send(session, stream->body + stream->sent, size, 0, grpc);
    stream->sent += size;
    return 0;
}

/* After an early refusal, the peer need not send the rest of its request (RFC 9113, 8.1). */
static int on_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *data)
{
    struct grpc *grpc = data;
    int32_t id = frame->hd.stream_id;

    if (frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0 &&
        nghttp2_session_get_stream_remote_close(session, id) == 0) {
        grpc->ended |= nghttp2_submit_rst_stream(session, 0, id, NGHTTP2_NO_ERROR) != 0;
    }
    return 0;
}

/* ---- requests ---- */

static bool is_request(const nghttp2_frame *frame)
{
    return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
}

static int on_headers_begin(nghttp2_session *session, const nghttp2_frame *frame, void *data)
{
    struct grpc *grpc = data;
    struct stream *stream;

    if (!is_request(frame)) {
        return 0;
    }
    stream = grpc->stream_count < GRPC_STREAMS_MAX ? calloc(1, sizeof *stream) : NULL;
    if (stream == NULL) {
        grpc->ended |=
            nghttp2_submit_rst_stream(session, 0, frame->hd.stream_id, NGHTTP2_REFUSED_STREAM) != 0;
        return 0;
    }
    stream->id = frame->hd.stream_id;
    stream->since_ms = grpc->active_ms = grpc->now_ms;
    grpc->streams[grpc->stream_count++] = stream;
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name_base,
                     size_t name_size, const uint8_t *value_base, size_t value_size, uint8_t flags,
                     void *data)
{
    struct grpc *grpc = data;
    struct stream *stream = stream_in(grpc, frame->hd.stream_id, STREAM_RECEIVING);
    struct bytes name = {name_base, name_size}, value = {value_base, value_size};

    (void)session;
    (void)flags;
    if (stream == NULL || !is_request(frame)) {
        return 0;
    }
    stream->headers_size += name_size + value_size + HEADER_OVERHEAD;
    if (text_equals(name, ":method")) {
        stream->is_post = text_equals(value, "POST");
    } else if (text_equals(name, "content-type")) {
        stream->is_grpc =
            text_equals(value, CONTENT_TYPE) || text_equals(value, CONTENT_TYPE "+proto");
    } else if (text_equals(name, ":path")) {
        stream->method = 0;
        while (grpc->paths[stream->method] != NULL &&
               !text_equals(value, grpc->paths[stream->method])) {
            stream->method++;
        }
        stream->has_method = grpc->paths[stream->method] != NULL;
    }
    return 0;
}

static void check_headers(struct grpc *grpc, struct stream *stream)
{
    if (stream->headers_size > GRPC_HEADERS_SIZE_MAX) {
        refuse_size(grpc, stream, "headers", GRPC_HEADERS_SIZE_MAX);
    } else if (!stream->is_grpc) {
        refuse(grpc, stream, "415", GRPC_INTERNAL,
               "the request is not gRPC; send the content-type " CONTENT_TYPE);
    } else if (!stream->is_post) {
        refuse(grpc, stream, "405", GRPC_INTERNAL, "the request is not gRPC; use the method POST");
    } else if (!stream->has_method) {
        refuse(grpc, stream, "200", GRPC_UNIMPLEMENTED,
               "the gateway has no such method; configure a KMS provider with apiVersion: v2");
    }
}

/* The size that the prefix announces, or 0 while the prefix is incomplete. */
static uint32_t announced_size(const struct stream *stream)
{
    return stream->size >= PREFIX_SIZE ? (uint32_t)number_get_big(stream->body + 1, 4) : 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *base,
                   size_t size, void *data)
{
    struct grpc *grpc = data;
    struct stream *stream = stream_in(grpc, id, STREAM_RECEIVING);
    size_t fits;

    (void)session;
    (void)flags;
    if (stream == NULL) {
        return 0;
    }
    fits = size < sizeof stream->body - stream->size ? size : sizeof stream->body - stream->size;
    memcpy(stream->body + stream->size, base, fits);
    stream->size += fits;
    if (fits < size || announced_size(stream) > GRPC_MESSAGE_SIZE_MAX) {
        refuse_size(grpc, stream, "a message", GRPC_MESSAGE_SIZE_MAX);
    }
    return 0;
}

static void check_body(struct grpc *grpc, struct stream *stream)
{
    if (stream->size != PREFIX_SIZE + announced_size(stream) || stream->body[0] > 1) {
        refuse(grpc, stream, "200", GRPC_INTERNAL,
               "the request is not exactly one message; send one, with its prefix");
    } else if (stream->body[0] == 1) {
        refuse(grpc, stream, "200", GRPC_UNIMPLEMENTED,
               "the message is compressed; send it without compression");
    } else {
        stream_move(stream, STREAM_COMPLETE);
    }
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *data)
{
    struct grpc *grpc = data;
    struct stream *stream = stream_in(grpc, frame->hd.stream_id, STREAM_RECEIVING);

    (void)session;
    grpc->greeted |= frame->hd.type == NGHTTP2_SETTINGS;
    if (stream == NULL || (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)) {
        return 0;
    }
    if (is_request(frame)) {
        check_headers(grpc, stream);
    }
    if (stream->state == STREAM_RECEIVING && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
        check_body(grpc, stream);
    }
    return 0;
}

static int on_stream_closed(nghttp2_session *session, int32_t id, uint32_t error, void *data)
{
    struct grpc *grpc = data;
    unsigned index = stream_index(grpc, id);

    (void)session;
    (void)error;
    if (index < grpc->stream_count) {
        stream_remove(grpc, index);
        grpc->active_ms = grpc->now_ms;
    }
    return 0;
}

/* ---- the connection ---- */

/* nghttp2's checks of HTTP are off, because they refuse an :authority with a slash. gRPC clients
 * may send the path of the socket there. */
static bool open_session(struct grpc *grpc)
{
    static const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, GRPC_STREAMS_MAX},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, GRPC_HEADERS_SIZE_MAX},
    };
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *option = NULL;
    nghttp2_session *session;

    if (nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&option) == 0) {
        nghttp2_session_callbacks_set_send_callback(callbacks, on_send);
        nghttp2_session_callbacks_set_send_data_callback(callbacks, on_send_data);
        nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
        nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_headers_begin);
        nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
        nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
        nghttp2_option_set_no_http_messaging(option, 1);
        nghttp2_option_set_no_closed_streams(option, 1);
        if (nghttp2_session_server_new2(&session, callbacks, grpc, option) == 0) {
            grpc->session = session;
        }
    }
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    return grpc->session != NULL &&
           nghttp2_submit_settings(grpc->session, 0, settings,
                                   sizeof settings / sizeof settings[0]) == 0;
}

QH_RESULT grpc_new(const char *const *paths, uint64_t now_ms, struct grpc **ret_grpc)
{
    struct grpc *grpc = calloc(1, sizeof *grpc);

    if (grpc == NULL || !open_session(grpc)) {
        grpc_free(grpc);
        return QH_ENOMEM;
    }
    grpc->paths = paths;
    grpc->now_ms = grpc->active_ms = now_ms;
    *ret_grpc = grpc;
    return QH_OK;
}

void grpc_free(struct grpc *grpc)
{
    if (grpc == NULL) {
        return;
    }
    nghttp2_session_del(grpc->session);
    while (grpc->stream_count > 0) {
        stream_remove(grpc, grpc->stream_count - 1);
    }
    wipe_free(grpc);
}

void grpc_receive(struct grpc *grpc, struct bytes input, uint64_t now_ms)
{
    grpc->now_ms = now_ms;
    if (!grpc->ended && nghttp2_session_mem_recv(grpc->session, input.base, input.size) < 0) {
        grpc->ended = true;
    }
}

bool grpc_take(struct grpc *grpc, struct grpc_call *ret_call)
{
    for (unsigned i = 0; i < grpc->stream_count && !grpc->ended; i++) {
        struct stream *stream = grpc->streams[i];

        if (stream->state == STREAM_COMPLETE) {
            stream_move(stream, STREAM_TAKEN);
            *ret_call = (struct grpc_call){
                .stream = stream->id, .method = stream->method, .size = stream->size - PREFIX_SIZE};
            memcpy(ret_call->message, stream->body + PREFIX_SIZE, ret_call->size);
            explicit_bzero(stream->body, stream->size);
            return true;
        }
    }
    return false;
}

void grpc_refuse(struct grpc_call *call, enum grpc_status status, const char *format, ...)
{
    TEXT_FORMAT(call->text, sizeof call->text, format);
    call->status = status;
    call->size = 0;
}

void grpc_answer(struct grpc *grpc, const struct grpc_call *call, uint64_t now_ms)
{
    const nghttp2_nv headers[] = {header(":status", "200"), header("content-type", CONTENT_TYPE)};
    struct stream *stream = stream_in(grpc, call->stream, STREAM_TAKEN);
    const nghttp2_data_provider body = {.source.ptr = stream, .read_callback = on_read_answer};

    QH_ASSERT(call->size <= GRPC_MESSAGE_SIZE_MAX);
    grpc->now_ms = now_ms;
    if (stream == NULL || grpc->ended) {
        return;
    }
    if (call->status != GRPC_OK) {
        refuse(grpc, stream, "200", call->status, call->text);
        return;
    }
    number_put_big(stream->body + 1, 4, call->size);
    memcpy(stream->body + PREFIX_SIZE, call->message, call->size);
    stream->size = PREFIX_SIZE + call->size;
    begin_answer(grpc, stream, headers, sizeof headers / sizeof headers[0], &body);
}

struct bytes grpc_output(struct grpc *grpc)
{
    if (!grpc->ended && nghttp2_session_send(grpc->session) != 0) {
        grpc->ended = true;
    }
    return (struct bytes){grpc->output, grpc->output_size};
}

void grpc_sent(struct grpc *grpc, size_t size)
{
    QH_ASSERT(size <= grpc->output_size);
    grpc->output_size -= size;
    memmove(grpc->output, grpc->output + size, grpc->output_size);
    explicit_bzero(grpc->output + grpc->output_size, size);
}

uint64_t grpc_deadline_ms(const struct grpc *grpc)
{
    uint64_t deadline_ms = UINT64_MAX;

    if (grpc->stream_count == 0) {
        return grpc->active_ms + (grpc->greeted ? GRPC_IDLE_MS : GRPC_TRANSFER_MS);
    }
    for (unsigned i = 0; i < grpc->stream_count; i++) {
        const struct stream *stream = grpc->streams[i];

        if ((stream->state == STREAM_RECEIVING || stream->state == STREAM_ANSWERING) &&
            stream->since_ms + GRPC_TRANSFER_MS < deadline_ms) {
            deadline_ms = stream->since_ms + GRPC_TRANSFER_MS;
        }
    }
    return deadline_ms;
}

bool grpc_is_busy(const struct grpc *grpc)
{
    for (unsigned i = 0; i < grpc->stream_count; i++) {
        if (grpc->streams[i]->state == STREAM_COMPLETE || grpc->streams[i]->state == STREAM_TAKEN) {
            return true;
        }
    }
    return false;
}

void grpc_end(struct grpc *grpc)
{
    if (!grpc->ended && nghttp2_session_terminate_session(grpc->session, NGHTTP2_NO_ERROR) == 0) {
        (void)grpc_output(grpc);
    }
    grpc->ended = true;
}

bool grpc_has_ended(const struct grpc *grpc)
{
    return grpc->ended || (nghttp2_session_want_read(grpc->session) == 0 &&
                           nghttp2_session_want_write(grpc->session) == 0);
}
