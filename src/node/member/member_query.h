/* Holds what this node needs to ask the other members at their client ports (join_client.h): their
 * addresses, the authority that identifies them, and this node's own credentials. */
#ifndef QH_NODE_ADMIN_MEMBER_QUERY_H
#define QH_NODE_ADMIN_MEMBER_QUERY_H

#include "base/buffer.h"
#include "base/secret.h"
#include "node/member/join_client.h"
#include "node/request/node.h"

struct member_query {
    const struct node *node;
    uint64_t raft_id; /* of this node */
    unsigned count;
    struct join_client_member members[NODES_MAX];
    uint8_t authority[FINGERPRINT_SIZE];
    struct secret *key;
    struct buffer certificate;
    ProtobufCBinaryData signature;
    bool suspects; /* a recovery, after which any member may have a new key */
};

/* Must this node believe a server whose key it does not know, if the server has a certificate of
 * the cluster? All data nodes that it knows may have been replaced while it was down. That is ruled
 * out while it is part of a majority of unlocked data nodes, which tell it of new nodes.
 * Thread: control, inside view_enter(). */
bool member_query_is_cut_off(const struct node *node);

/* List all data nodes except this one. They must show their pins, unless this node is cut off,
 * or it @suspects a recovery after a hint of one.
 * Those that are known to be unlocked come first, because each dead node costs a time-out.
 * Otherwise the order is random. A node that has no records yet uses the addresses that it got when
 * it joined. Thread: control, once the replica runs. */
void member_query_init(struct member_query *query, const struct node *node, bool suspects);
void member_query_close(struct member_query *query);
/* For request_state_new(): free a state that begins with a query, and owns nothing else. */
void member_query_free(void *state);

/* Keep only the first members, for a question that is repeated often until any member answers. The
 * traffic then grows linearly with the nodes, and dead nodes cannot make one round last minutes. */
#define MEMBER_QUERY_ROUND_MAX 15u
void member_query_shorten(struct member_query *query);

/* Read the authority and this node's key and certificate from the disk.
 * Errors: those of tls_key_load() and tls_cert_read(). Thread: a worker. */
QH_RESULT member_query_load(struct member_query *query);

/* Sign @hash with this node's key. Errors: those of witness_signature_sign().
 * Owns: @query owns the signature until the next call. */
QH_RESULT member_query_sign(struct member_query *query, const uint8_t hash[FINGERPRINT_SIZE],
                            ProtobufCBinaryData *ret_signature);

#endif
