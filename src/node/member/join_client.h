/* Asks a member something over TLS while this node has no valid certificate: to let it join with a
 * token, to record its new address, or to renew its certificate. All functions block and run on a
 * worker. */
#ifndef QH_NODE_JOIN_CLIENT_H
#define QH_NODE_JOIN_CLIENT_H

#include "base/err.h"
#include "hsm/join_token.h"
#include "proto/quadhsm.pb-c.h"

#define JOIN_CLIENT_TIMEOUT_MS 15000u /* an attempt at one address, from connect to answer */

/* Ask to join at the token's addresses, one after the other, and last at those whose names are slow
 * to resolve. @join is complete except for its proof.
 * All addresses get the same request, so a second member repeats the answer of the first
 * one. @source is the numeric local address to connect from, or "". @ret_detail gets a text for the
 * user on every failure. @ret_narrow tells whether the path to the member drops large packets.
 * Errors: QH_ECONN, QH_ETLS, QH_EPEER (the peer is not a node of the cluster), and the member's
 *         own.
 * Owns:   wire_message_free() of *ret_response. */
QH_RESULT join_client_run(const struct join_token *token, Quadhsm__Join *join, const char *source,
                          char *ret_detail, size_t detail_room, bool *ret_narrow,
                          Quadhsm__Response **ret_response);

/* The functions below give up a member that does not accept the connection within this time. It
 * covers the longest round trip and a lost SYN. */
#define JOIN_CLIENT_ANNOUNCE_MS 2000u
struct join_client_member {
    char host[JOIN_TOKEN_HOST_LENGTH_MAX + 1];
    uint16_t port;
    bool has_pin; /* The server must have the key of @pin. */
    uint8_t pin[FINGERPRINT_SIZE];
    bool left_out; /* by a recovery, so it cannot know whether this node is a member */
};
/* @pin may be NULL. Then any data node's certificate is accepted. */
struct join_client_member join_client_member_at(const char *host, uint16_t port,
                                                const uint8_t *pin);

/* Ask the member one question, at the last good addresses of its host.
 * @fill writes the question for this connection's TLS exporter.
 * @authority is the fingerprint of the cluster's authority. Only a node of the cluster is accepted
 * as the peer.
 * Errors: QH_ECONN, QH_ETLS, QH_EPEER, and those of @fill. The member's own is in the response.
 * Owns:   wire_message_free() of *ret_response. */
typedef enum qh_err (*join_client_fill)(void *data, const uint8_t exporter[32],
                                        Quadhsm__Request *request);
QH_RESULT join_client_exchange(const uint8_t authority[FINGERPRINT_SIZE],
                               const struct join_client_member *member, const char *source,
                               join_client_fill fill, void *data, Quadhsm__Response **ret_response);

#endif
