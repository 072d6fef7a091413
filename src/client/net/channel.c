/* Channels to nodes. */
#include "client/net/channel.h"

#include <errno.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/os/descriptor.h"
#include "base/os/fork.h"
#include "base/os/thread.h"
#include "base/shield.h"
#include "crypto/pki/tls_error.h"
#include "wire/buffer.h"
#include "wire/frame.h"

#define READ_ROOM 4096u     /* at least so much is read at a time, if it is there */
#define GATHERED_MAX 16384u /* larger frames go without another copy */

struct channel {
    struct channel *next, **where; /* in the list of all; *@where points to this one */
    void *block;                   /* of its owner */
    unsigned faults;               /* shield_faults() when it was opened */
    enum channel_state state;
    struct client_tls_link link;
    struct socket_address address;
    SSL *ssl;
    char expected[NODE_NAME_LENGTH_MAX + 1];
    char node[NODE_NAME_LENGTH_MAX + 1];
    struct wire_buffer out, in; /* frames */
    bool accepted;              /* the TCP connection was established */
    bool may_wait, timed_out, closed;
    uint64_t progress_ms;
    enum qh_err error;
    char text[CLIENT_TLS_TEXT_ROOM];
};

static struct mutex all_lock;
static struct channel *all;

static void link_in(struct channel *channel)
{
    mutex_lock(&all_lock);
    channel->next = all;
    if (all != NULL) {
        all->where = &channel->next;
    }
    channel->where = &all;
    all = channel;
    mutex_unlock(&all_lock);
}

static void link_out(struct channel *channel)
{
    mutex_lock(&all_lock);
    *channel->where = channel->next;
    if (channel->next != NULL) {
        channel->next->where = channel->where;
    }
    mutex_unlock(&all_lock);
}

static void release(struct channel *channel)
{
    wire_buffer_close(&channel->out);
    wire_buffer_close(&channel->in);
    SSL_free(channel->ssl);
    client_tls_link_close(&channel->link);
    descriptor_close(channel->link.fd, DESCRIPTOR_SOCKET);
    free(channel->block);
    free(channel);
}

void channel_fail(struct channel *channel, enum qh_err error, const char *text)
{
    if (channel->state != CHANNEL_FAILED) {
        channel->state = CHANNEL_FAILED;
        channel->error = error;
        (void)snprintf(channel->text, sizeof channel->text, "%s", text);
    }
}

/* ---- opening ---- */

QH_RESULT channel_open(const struct channel_target *target, struct channel **ret)
{
    struct channel *channel = calloc(1, sizeof *channel);
    enum qh_err err;

    if (channel == NULL) {
        return QH_ENOMEM;
    }
    err =
        socket_connect(&target->address, &target->source, target->segment_size, &channel->link.fd);
    if (err != QH_OK) {
        int errnum = errno;

        free(channel);
        errno = errnum;
        return err;
    }
    fork_gate_enter();
    err = client_tls_session_new(target->context, &channel->link, &channel->ssl);
    if (err == QH_OK && target->certificate != NULL &&
        SSL_use_certificate(channel->ssl, target->certificate) != 1) {
        SSL_free(channel->ssl);
        ERR_clear_error();
        err = QH_ENOMEM;
    }
    fork_gate_leave();
    if (err != QH_OK) {
        socket_close(channel->link.fd);
        free(channel);
        return err;
    }
    channel->faults = shield_faults();
    channel->state = CHANNEL_CONNECTING;
    channel->address = target->address;
    memcpy(channel->expected, target->node, sizeof channel->expected);
    link_in(channel);
    *ret = channel;
    return QH_OK;
}

void channel_close(struct channel *channel)
{
    if (channel == NULL) {
        return;
    }
    link_out(channel);
    fork_gate_enter();
    if (channel->state == CHANNEL_OPEN) {
        (void)SSL_shutdown(channel->ssl);
        ERR_clear_error();
        if (client_tls_link_load(&channel->link)) {
            (void)client_tls_link_send(&channel->link);
        }
    }
    release(channel);
    fork_gate_leave();
}

/* ---- in ---- */

/* Old errors of this thread would be taken for this channel's. Emptying the queue takes longer
 * than looking at it. */
static void forget_errors(void)
{
    errno = 0;
    if (ERR_peek_error() != 0) {
        ERR_clear_error();
    }
}

/* Handle an OpenSSL call that did not succeed. True: it only has to wait for data. */
static bool must_wait(struct channel *channel, int result)
{
    char text[CLIENT_TLS_TEXT_ROOM];
    int code = SSL_get_error(channel->ssl, result);
    int errnum = errno;

    if (code == SSL_ERROR_WANT_READ) {
        return true;
    }
    if (code == SSL_ERROR_SYSCALL) {
        channel->timed_out = errnum == ETIMEDOUT;
        ERR_clear_error();
        channel_fail(channel, QH_ECONN,
                     errnum != 0 ? strerror(errnum) : "the connection was closed");
    } else if (code == SSL_ERROR_ZERO_RETURN ||
               ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_UNEXPECTED_EOF_WHILE_READING) {
        channel->closed = code == SSL_ERROR_ZERO_RETURN;
        ERR_clear_error();
        channel_fail(channel, QH_ECONN, "the connection was closed");
    } else {
        tls_error_text(channel->ssl, text, sizeof text);
        channel_fail(channel, QH_ETLS, text);
    }
    return false;
}

static bool step_connect(struct channel *channel)
{
    int error;

    if (!socket_poll_one(channel->link.fd, SOCKET_OUT, 0)) {
        return false;
    }
    error = socket_connect_error(channel->link.fd);
    if (error != 0) {
        channel_fail(channel, QH_ECONN, strerror(error));
        return false;
    }
    channel->accepted = true;
    channel->state = CHANNEL_HANDSHAKE;
    return true;
}

static bool check_node(struct channel *channel)
{
    char text[CLIENT_TLS_TEXT_ROOM];
    enum qh_err err = client_tls_check(channel->ssl, channel->node);

    if (err != QH_OK) {
        channel_fail(channel, err,
                     err == QH_ETLS ? "the other side speaks another protocol"
                                    : "the certificate is not a node's");
        return false;
    }
    if (channel->expected[0] != '\0' && strcmp(channel->expected, channel->node) != 0) {
        (void)snprintf(text, sizeof text, "node \"%s\" answers instead of \"%s\"", channel->node,
                       channel->expected);
        channel_fail(channel, QH_EPEER, text);
        return false;
    }
    return true;
}

static bool has_more(const struct channel *channel)
{
    return channel->link.size > 0 || SSL_has_pending(channel->ssl) != 0;
}

static bool step_handshake(struct channel *channel)
{
    int result;

    forget_errors();
    result = SSL_do_handshake(channel->ssl);
    if (result != 1) {
        (void)must_wait(channel, result);
        return false;
    }
    if (!check_node(channel)) {
        return false;
    }
    channel->may_wait = socket_allow_wait(channel->link.fd, CHANNEL_WAIT_MS);
    channel->state = CHANNEL_OPEN;
    /* The first answer may have come with the end of the handshake. */
    return has_more(channel);
}

/* How many bytes the first frame still lacks. Its header may have an impossible size, which
 * channel_take() tells. */
static size_t missing(const struct channel *channel)
{
    struct bytes in = wire_buffer_bytes(&channel->in);
    size_t size = 0;

    if (in.size < FRAME_HEADER_SIZE) {
        return FRAME_HEADER_SIZE - in.size;
    }
    if (wire_header_read(in.base, WIRE_FRAME_SIZE_MAX, &size) != QH_OK) {
        return 0;
    }
    size += FRAME_HEADER_SIZE;
    return size > in.size ? size - in.size : 0;
}

/* False: nothing has come. */
static bool read_some(struct channel *channel)
{
    size_t room = missing(channel);
    uint8_t *base;
    int result;

    room = room > READ_ROOM ? room : READ_ROOM;
    base = wire_buffer_reserve(&channel->in, room);
    if (base == NULL) {
        channel_fail(channel, QH_ENOMEM, "no memory for the response");
        return false;
    }
    forget_errors();
    result = SSL_read(channel->ssl, base, (int)room);
    if (result <= 0) {
        (void)must_wait(channel, result);
        return false;
    }
    channel->in.size += (size_t)result;
    return true;
}

/* Further data is read only when the frames before it are taken. So answers that came before the
 * end of the connection count, and the buffer has at most one frame and a record. */
static bool has_frame(struct channel *channel)
{
    while (missing(channel) > 0) {
        if (!has_more(channel) || !read_some(channel)) {
            return false;
        }
    }
    return true;
}

/* True if the next step may be possible at once. */
static bool step(struct channel *channel)
{
    switch (channel->state) {
    case CHANNEL_CONNECTING:
        return step_connect(channel);
    case CHANNEL_HANDSHAKE:
        return step_handshake(channel);
    case CHANNEL_OPEN:
        return read_some(channel) && missing(channel) > 0;
    case CHANNEL_FAILED:
        break;
    }
    return false;
}

enum channel_state channel_receive(struct channel *channel)
{
    while (step(channel)) {
    }
    return channel->state;
}

Quadhsm__Response *channel_take(struct channel *channel)
{
    while (channel->state == CHANNEL_OPEN && has_frame(channel)) {
        struct bytes in = wire_buffer_bytes(&channel->in);
        ProtobufCMessage *message;
        enum qh_err err;
        size_t size;

        if (wire_header_read(in.base, WIRE_FRAME_SIZE_MAX, &size) != QH_OK) {
            channel_fail(channel, QH_EMALFORMED, "a frame of an impossible size");
            return NULL;
        }
        err = wire_unpack_whole(&quadhsm__response__descriptor,
                                (struct bytes){.base = in.base + FRAME_HEADER_SIZE, .size = size},
                                &message);
        wire_buffer_drop(&channel->in, FRAME_HEADER_SIZE + size);
        if (err != QH_OK) {
            channel_fail(channel, err, "the response cannot be read");
            return NULL;
        }
        if (!((Quadhsm__Response *)message)->progress) {
            return (Quadhsm__Response *)message;
        }
        channel->progress_ms = clock_monotonic_ms();
        wire_message_free(message);
    }
    return NULL;
}

bool channel_wait(struct channel *channel)
{
    return client_tls_link_wait(&channel->link, true);
}

bool channel_look(struct channel *channel)
{
    /* Unlike receiving, polling does not lock the socket, which would delay the arriving data. */
    return socket_poll_one(channel->link.fd, SOCKET_IN, 0) &&
           client_tls_link_wait(&channel->link, false);
}

/* ---- out ---- */

/* A write that fails finds a channel that has failed: if the node said why, that is the reason. */
static void encrypt_frames(struct channel *channel, const uint8_t *base, size_t size)
{
    int result;

    forget_errors();
    result = SSL_write(channel->ssl, base, (int)size);
    if (result <= 0) {
        (void)must_wait(channel, result);
    }
}

static void encrypt_gathered(struct channel *channel)
{
    struct bytes out = wire_buffer_bytes(&channel->out);

    if (out.size > 0) {
        encrypt_frames(channel, out.base, out.size);
        wire_buffer_drop(&channel->out, out.size);
    }
}

QH_RESULT channel_put(struct channel *channel, const uint8_t *frame, size_t size)
{
    uint8_t *room;

    if (channel->state == CHANNEL_OPEN && size > GATHERED_MAX) {
        encrypt_gathered(channel);
        encrypt_frames(channel, frame, size);
        return QH_OK;
    }
    room = wire_buffer_reserve(&channel->out, size);
    if (room == NULL) {
        return QH_ENOMEM;
    }
    memcpy(room, frame, size);
    channel->out.size += size;
    return QH_OK;
}

void channel_take_back(struct channel *channel, size_t offset, size_t size)
{
    uint8_t *first = channel->out.base + channel->out.start;

    QH_ASSERT(channel->state == CHANNEL_CONNECTING || channel->state == CHANNEL_HANDSHAKE);
    QH_ASSERT(offset + size <= channel->out.size);
    memmove(first + size, first, offset);
    wire_buffer_drop(&channel->out, size);
}

bool channel_seal(struct channel *channel)
{
    if (channel->state == CHANNEL_OPEN) {
        encrypt_gathered(channel);
    }
    return client_tls_link_load(&channel->link);
}

bool channel_send(struct channel *channel)
{
    return client_tls_link_send(&channel->link);
}

/* ---- the rest ---- */

static bool has_unsent(const struct channel *channel)
{
    return channel->link.going.size > 0 || channel->link.out.size > 0 ||
           (channel->state == CHANNEL_OPEN && channel->out.size > 0);
}

bool channel_may_wait(const struct channel *channel)
{
    return channel->may_wait && channel->state == CHANNEL_OPEN;
}

short channel_events(const struct channel *channel)
{
    if (channel->state == CHANNEL_CONNECTING) {
        return SOCKET_OUT;
    }
    return has_unsent(channel) ? SOCKET_IN | SOCKET_OUT : SOCKET_IN;
}

size_t channel_incoming_size(const struct channel *channel)
{
    size_t size = wire_buffer_bytes(&channel->in).size;

    return size > 0 ? size + missing(channel) : 0;
}

bool channel_quiet(const struct channel *channel)
{
    return channel->in.size == 0 && !has_more(channel) &&
           descriptor_is_ours(channel->link.fd, DESCRIPTOR_SOCKET) &&
           !socket_poll_one(channel->link.fd, SOCKET_IN, 0);
}

void channel_own(struct channel *channel, void *block)
{
    channel->block = block;
}

enum channel_state channel_state(const struct channel *channel)
{
    return channel->state;
}

const struct socket_address *channel_address(const struct channel *channel)
{
    return &channel->address;
}

int channel_fd(const struct channel *channel)
{
    return channel->link.fd;
}

bool channel_was_accepted(const struct channel *channel)
{
    return channel->accepted;
}

bool channel_timed_out(const struct channel *channel)
{
    return channel->timed_out;
}

bool channel_was_closed(const struct channel *channel)
{
    return channel->closed;
}

enum qh_err channel_error(const struct channel *channel)
{
    return channel->error;
}

const char *channel_error_text(const struct channel *channel)
{
    return channel->text;
}

uint64_t channel_progress_ms(const struct channel *channel)
{
    return channel->progress_ms;
}

const char *channel_node(const struct channel *channel)
{
    return channel->node;
}

const X509 *channel_certificate(const struct channel *channel)
{
    return SSL_get_certificate(channel->ssl);
}

const SSL *channel_session(const struct channel *channel)
{
    return channel->ssl;
}

void channel_lock_all(void)
{
    mutex_lock(&all_lock);
}

void channel_unlock_all(void)
{
    mutex_unlock(&all_lock);
}

void channel_abandon_all(void)
{
    struct channel *channel = all;

    mutex_renew(&all_lock);
    all = NULL;
    while (channel != NULL) {
        struct channel *next = channel->next;

        if (shield_is_closed() || channel->faults != shield_faults()) {
            descriptor_close(channel->link.fd, DESCRIPTOR_SOCKET);
        } else {
            release(channel); /* SSL_free() sends nothing */
        }
        channel = next;
    }
}
