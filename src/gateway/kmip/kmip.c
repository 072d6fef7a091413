/* Takes each message of KMIP from its connection through the login and a worker to its response. */
#include "gateway/kmip/kmip.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/clock.h"
#include "gateway/core/absence.h"
#include "gateway/core/logins.h"
#include "gateway/core/port.h"
#include "gateway/core/stats.h"
#include "gateway/core/work.h"
#include "gateway/kmip/envelope.h"

#define NAME "kmip"
#define NO_MEMORY "the gateway has no memory; try again"
#define READ_SIZE 16384u
#define STACK_WIPE_SIZE 65536u /* bytes of a worker's stack that an operation can have used */

/* A worker owns @input, @envelope and @complete while the work is queued or runs. */
struct connection {
    struct port_link link;
    struct wipe_buffer input;
    size_t size; /* of the whole request, once its head is read */
    struct envelope *envelope;
    uint64_t begun_ns;
    struct work work;
    struct logins_wait wait;
    struct login *login;
    bool fresh; /* the login was made for this request */
    bool complete;
};

static void authenticate(struct connection *connection);

static struct bytes request_of(const struct connection *connection)
{
    return (struct bytes){connection->input.base, connection->input.size};
}

/* ---- shares ---- */

/* Let the request hold @size bytes in all. Small messages do not count. */
static QH_RESULT hold(struct connection *connection, size_t size)
{
    return size > KMIP_STRANGER_SIZE_MAX ? port_hold(&connection->link, size) : QH_OK;
}

static void release_login(struct connection *connection)
{
    struct login *login = connection->login;

    if (login != NULL) {
        connection->login = NULL;
        logins_release(login, quadhsm_token_role(login->token) == QUADHSM_ROLE_NONE);
    }
}

static void end_request(struct port_link *link)
{
    struct connection *connection = (struct connection *)link;

    release_login(connection);
    if (connection->envelope != NULL) {
        envelope_clear(connection->envelope);
        free(connection->envelope);
    }
    wipe_clear(&connection->input);
    connection->envelope = NULL;
    connection->size = 0;
    connection->fresh = false;
}

/* ---- responses ---- */

static void write_response(struct connection *connection)
{
    const struct wipe_buffer *output = &connection->envelope->response.buffer;
    /* After a request that was not read to its end, the next one could not be found. */
    bool last = connection->input.size != connection->size;

    if (port_flush(&connection->link, (struct bytes){output->base, output->size}, last)) {
        end_request(&connection->link);
        port_await(&connection->link, false);
    }
}

static void respond(struct connection *connection)
{
    const struct envelope *envelope = connection->envelope;
    uint64_t duration_ns = clock_monotonic_ns() - connection->begun_ns;

    for (unsigned i = 0; i < envelope->count; i++) {
        stats_request(NAME, envelope->results[i].operation, envelope->results[i].reason,
                      duration_ns);
    }
    if (envelope->fault.reason != FAULT_NONE) {
        const struct fault *fault = &envelope->fault;
        char brief[32];

        (void)snprintf(brief, sizeof brief, "Result Reason 0x%x", (unsigned)fault->reason);
        port_refuse(
            &connection->link,
            &(struct refusal){
                envelope->count > 0 ? envelope->results[envelope->count - 1].operation : "other",
                fault->message, connection->login != NULL ? connection->login->who.user : NULL,
                fault->err != QUADHSM_OK ? absence_or_error(fault->err, fault->err_reason)
                : fault->plain           ? fault->message
                                         : brief});
    }
    port_move(&connection->link, PORT_ANSWERING);
    release_login(connection);
    /* The batch may have changed something, so a refusal in place of its response would lie. */
    if (envelope->response.failed || hold(connection, envelope->response.buffer.size) != QH_OK) {
        port_close(&connection->link, "full");
    } else {
        write_response(connection);
    }
}

static void refuse_with(struct connection *connection, const struct fault *fault)
{
    envelope_refuse(connection->envelope, request_of(connection), fault);
    respond(connection);
}

static void refuse(struct connection *connection, enum fault_reason reason, const char *message)
{
    struct fault fault = {.reason = FAULT_NONE};

    (void)fault_set(&fault, reason, "%s", message);
    refuse_with(connection, &fault);
}

/* @err is from a share, and @message is for a caller who has its share. */
static void refuse_share(struct connection *connection, enum qh_err err, const char *message)
{
    refuse(connection, err == QH_EBUSY ? FAULT_LIMIT : FAULT_GENERAL,
           err == QH_EBUSY ? message : NO_MEMORY);
}

/* ---- the login and the work ---- */

static struct connection *connection_of(struct work *work)
{
    return (struct connection *)((char *)work - offsetof(struct connection, work));
}

static void run(struct work *work)
{
    struct connection *connection = connection_of(work);

    connection->envelope->revision = quadhsm_revision(connection->link.gateway->handle);
    connection->complete = envelope_serve(connection->envelope, request_of(connection),
                                          connection->login->token, !connection->fresh);
    sodium_stackzero(STACK_WIPE_SIZE);
}

/* A ticket can end while its credential holds, so a new login decides. */
static void on_done(struct work *work)
{
    struct connection *connection = connection_of(work);

    if (work->shed) {
        refuse(connection, FAULT_GENERAL, WORK_OVERLOADED);
    } else if (connection->complete) {
        respond(connection);
    } else {
        release_login(connection);
        authenticate(connection);
    }
}

static void submit(struct connection *connection)
{
    const struct gateway *gateway = connection->link.gateway;
    bool changes = envelope_changes(request_of(connection));
    enum qh_err err;

    connection->work = (struct work){.run = run,
                                     .done = on_done,
                                     .caller = connection->login->caller,
                                     .address = connection->link.address,
                                     .deadline_ms = changes ? 0 : gateway->config->deadline_ms,
                                     .gone = &connection->link.gone};
    err = work_submit(changes ? gateway->change_pool : gateway->pool, &connection->work);
    if (err != QH_OK) {
        refuse(connection, FAULT_GENERAL, err == QH_EBUSY ? WORK_OVERLOADED : NO_MEMORY);
    }
}

static void admit(struct connection *connection)
{
    enum qh_err err = port_admit(&connection->link, connection->login->caller);

    if (err != QH_OK) {
        refuse_share(connection, err,
                     "this user has its share of the requests in progress; send fewer at once");
    } else if ((err = hold(connection, connection->size)) != QH_OK) {
        refuse_share(connection, err,
                     "this user has its share of the memory for messages, at most 32 MiB; send "
                     "fewer large ones at once");
    } else if (connection->input.size < connection->size) {
        port_move(&connection->link, PORT_READING_REST);
        port_await(&connection->link, false);
    } else {
        submit(connection);
    }
}

static void on_login(struct logins_wait *wait, struct login *login, int err, const char *detail)
{
    struct connection *connection =
        (struct connection *)((char *)wait - offsetof(struct connection, wait));
    struct fault fault = {.reason = FAULT_NONE};

    if (login == NULL) {
        (void)fault_of_login(&fault, err, detail);
        refuse_with(connection, &fault);
        return;
    }
    connection->login = login;
    connection->fresh = true;
    admit(connection);
}

static void authenticate(struct connection *connection)
{
    struct port_link *link = &connection->link;
    const struct logins_claim claim = {.link = link};
    struct logins *logins = link->gateway->logins;
    enum qh_err err;

    connection->login = logins_find(logins, &claim);
    if (connection->login != NULL) {
        admit(connection);
    } else if ((err = port_admit_stranger(link)) != QH_OK) {
        refuse_share(connection, err,
                     "this address has its share of the logins in progress; try again");
    } else {
        connection->wait.done = on_login;
        logins_begin(logins, &claim, &connection->wait);
    }
}

/* ---- requests ---- */

static bool is_request(const struct connection *connection)
{
    struct ttlv head = ttlv_head(connection->input.base);

    return head.tag == KMIP_REQUEST_MESSAGE && head.type == TTLV_STRUCTURE;
}

/* The number of bytes that the input must have before the next step. */
static size_t wanted(struct connection *connection)
{
    if (connection->input.size < TTLV_HEAD_SIZE || !is_request(connection)) {
        return TTLV_HEAD_SIZE;
    }
    connection->size = ttlv_head(connection->input.base).value.size;
    connection->size = connection->size <= ENVELOPE_REQUEST_SIZE_MAX - TTLV_HEAD_SIZE
                           ? connection->size + TTLV_HEAD_SIZE
                           : SIZE_MAX;
    return connection->link.phase == PORT_READING && connection->size > KMIP_STRANGER_SIZE_MAX
               ? KMIP_STRANGER_SIZE_MAX
               : connection->size;
}

static void begin_request(struct connection *connection)
{
    connection->envelope = calloc(1, sizeof *connection->envelope);
    if (connection->envelope == NULL) {
        port_close(&connection->link, "full");
        return;
    }
    connection->envelope->gone = &connection->link.gone;
    port_move(&connection->link, PORT_HANDLING);
    connection->begun_ns = clock_monotonic_ns();
    if (!is_request(connection)) {
        refuse(connection, FAULT_INVALID_MESSAGE,
               "this is no Request Message; send KMIP as TTLV, without HTTP");
    } else if (connection->size == SIZE_MAX) {
        refuse(connection, FAULT_LIMIT, "a message has at most 1,048,576 bytes; send less");
    } else {
        authenticate(connection);
    }
}

/* Returns the number of bytes, 0 if the link waits, or -1 if the connection has ended. */
static ptrdiff_t read_piece(struct connection *connection, size_t room)
{
    uint8_t piece[READ_SIZE];
    ptrdiff_t size = port_read(&connection->link, piece, room < READ_SIZE ? room : READ_SIZE);
    bool kept;

    if (size <= 0) {
        return size;
    }
    kept = connection->link.phase == PORT_LINGERING ||
           wipe_append(&connection->input, piece, (size_t)size);
    sodium_memzero(piece, (size_t)size);
    return kept ? size : -1;
}

/* Read the head and one piece in a turn of the loop, so that a fast sender holds up nobody. */
static void read_request(struct connection *connection)
{
    bool had_nothing = connection->input.size == 0;
    ptrdiff_t size = 1;

    for (unsigned i = 0; i < 2 && size > 0 && connection->input.size < wanted(connection); i++) {
        size = read_piece(connection, wanted(connection) - connection->input.size);
    }
    if (size < 0) {
        port_close(&connection->link, NULL);
        return;
    }
    if (had_nothing && connection->input.size > 0) {
        port_allow(&connection->link, KMIP_MESSAGE_MS);
        connection->link.idle = false;
    } else if (had_nothing && !connection->link.idle && !port_is_stopping(&connection->link) &&
               SSL_is_init_finished(connection->link.tls) == 1) {
        port_allow(&connection->link, KMIP_IDLE_MS);
        connection->link.idle = true;
    }
    /* A message that is too large is refused with the part that has come. */
    if (connection->input.size < wanted(connection) && connection->size != SIZE_MAX) {
        if (size > 0) {
            port_await(&connection->link, false);
        }
    } else if (connection->link.phase == PORT_READING) {
        begin_request(connection);
    } else {
        port_move(&connection->link, PORT_HANDLING);
        submit(connection);
    }
}

static void on_ready(struct port_link *link)
{
    struct connection *connection = (struct connection *)link;

    if (link->phase == PORT_ANSWERING) {
        write_response(connection);
    } else if (link->phase != PORT_LINGERING) {
        read_request(connection);
    } else if (read_piece(connection, READ_SIZE) < 0) {
        port_close(link, NULL);
    }
}

/* ---- the row of the protocol ---- */

static enum qh_err start(struct gateway *gateway, void **ret_state)
{
    const struct port_hooks hooks = {.protocol = NAME,
                                     .link_size = sizeof(struct connection),
                                     .greeting_ms = KMIP_GREETING_MS,
                                     .idle_ms = KMIP_IDLE_MS,
                                     .message_ms = KMIP_MESSAGE_MS,
                                     .memory_max = KMIP_MEMORY_MAX,
                                     .ready = on_ready,
                                     .closed = end_request,
                                     .needs_certificate = true};

    return port_open(gateway, &gateway->config->kmip, &hooks, ret_state);
}

const struct gateway_protocol kmip_protocol = PORT_PROTOCOL(NAME, kmip, start);
