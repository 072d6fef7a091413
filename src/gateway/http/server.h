/* Serves HTTP/1.1 at a port, one request at a time on each connection.
 *
 * The handler gets a request when it is complete, or when its body has grown beyond
 * @stranger_size_max. The server reads more only for a caller who has logged in. Callers
 * share the requests in progress and the memory of bodies as share.h says.
 *
 * Thread: the loop's. A worker may read the message and the certificates of a request in progress.
 */
#ifndef QH_GATEWAY_HTTP_SERVER_H
#define QH_GATEWAY_HTTP_SERVER_H

#include "gateway/core/port.h"
#include "gateway/http/message.h"

#define SERVER_HEAD_MS 10000u /* for the handshake and the first head, and for each later head */
#define SERVER_BODY_MS 30000u /* to send a body, and to receive an answer */
#define SERVER_IDLE_MS 120000u
#define SERVER_STRANGER_SIZE_MAX 16384u
#define SERVER_MEMORY_MAX (64u << 20) /* bytes of all larger bodies */

struct exchange; /* a request in progress, until server_answer() or the hook @lost */

struct server_hooks {
    const char *protocol;
    /* A new request, whose state may be MESSAGE_BAD. */
    void (*request)(struct exchange *exchange);
    /* After server_admit() with the state MESSAGE_BODY, one of these follows. @body comes when the
     * message is complete or bad, and @lost when the connection has ended. */
    void (*body)(void *context);
    void (*lost)(void *context);
    bool needs_certificate, needs_tls_1_3; /* as in port.h */
    size_t stranger_size_max;              /* bytes of a body that are read before the login */
};

struct server_answer {
    unsigned status;
    const char *type;
    struct bytes body;
    const char *operation;   /* a static word for the metrics, or NULL not to be counted */
    unsigned retry_after_ms; /* for Retry-After; 0: none, or a second with the status 429 */
};

/* After port_stop(), each connection closes after its next answer.
 * Errors: those of port_open().
 * Owns: the server lives as long as the process, and so must @hooks. */
QH_RESULT server_open(struct gateway *gateway, const struct gateway_config_port *config,
                      struct server_hooks *hooks, void **ret_state);

const struct message *server_message(const struct exchange *exchange);
/* The link has the hooks of the server as its data. */
const struct port_link *server_link(const struct exchange *exchange);

/* Count the request as one of a stranger, before work is queued for it.
 * Errors: QH_EBUSY (the stranger's address has its share of such requests), QH_ENOMEM. */
QH_RESULT server_admit_stranger(struct exchange *exchange);
/* Count the request as one of @caller, and read the rest of its body. @context, which is not NULL,
 * is for the hooks. These never run during this call. Errors: the same. */
QH_RESULT server_admit(struct exchange *exchange, uint64_t caller, void *context);
/* Send the answer, and end the exchange. The server copies the body. */
void server_answer(struct exchange *exchange, const struct server_answer *answer);
void server_answer_text(struct exchange *exchange, unsigned status, const char *text);

#endif
