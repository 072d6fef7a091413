/* The table of operations: for each operation of the client protocol, who may ask for it, what it
 * costs and what it can lead to. The node authorizes requests and demands approvals by this table,
 * and the client decides by it how long to wait and whether it may repeat a request. The table says
 * nothing about handlers. Pure. */
#ifndef QH_WIRE_OPERATION_H
#define QH_WIRE_OPERATION_H

#include <stdbool.h>

#include "proto/quadhsm.pb-c.h"
#include "wire/effect.h"

/* The ways to reach a node, as bits. */
enum operation_origin {
    OPERATION_FROM_CLIENT = 1 << 0,  /* mutual TLS with an enrolled certificate */
    OPERATION_FROM_JOINER = 1 << 1,  /* TLS of a node that has no certificate yet */
    OPERATION_FROM_CONTROL = 1 << 2, /* the node's control socket */
    /* The control socket, where the request is authorized like that of an administrator's client
     * (hsm/ticket.h). An officer who has lost every such client gets a new one this way. */
    OPERATION_FROM_LOCAL_ADMIN = 1 << 3,
};

enum operation_partition {
    OPERATION_PARTITION_IGNORED,
    OPERATION_PARTITION_MAY,  /* if the request names one, the client must be admitted to it */
    OPERATION_PARTITION_MUST, /* the request names one, and the client is admitted to it */
};

/* What the operation does to the records of the cluster. */
enum operation_access {
    OPERATION_READS,
    /* It only uses keys. A node that is behind may do this with the records that it has. */
    OPERATION_USES_KEYS,
    /* It reads, but a failure is counted: once for each request id. */
    OPERATION_COUNTS,
    /* It commits a change: once for each request id, which the node chooses itself if it is asked
     * on its control socket. The node computes the change from the newest records, so a
     * linearizable request needs no confirmation by a majority beforehand. */
    OPERATION_CHANGES,
};

/* The slowest step of the operation. */
enum operation_pace {
    OPERATION_QUICK,
    OPERATION_KEY,    /* a key is used; how long this takes depends on the mechanism */
    OPERATION_COMMIT, /* a majority of the nodes writes a change */
    OPERATION_ARGON2, /* a PIN or a passphrase is hashed with Argon2id */
};

/* When a majority confirms the node's answer (basis.h). Except for NEVER, the operation also obeys
 * the request's level and min_revision. */
enum operation_confirm {
    OPERATION_CONFIRM_FIRST, /* The node waits for a barrier, and then authorizes the request. */
    /* The node runs the request at once. It holds back a "no", waits for a barrier, and runs the
     * request once more. This is for what applications need in order to use keys. */
    OPERATION_CONFIRM_IF_NO,
    OPERATION_CONFIRM_NEVER, /* The answer concerns only this node, or must not wait. */
};

/* Whom a node serves although it sends clients away. */
enum operation_drained {
    OPERATION_DRAINED_NOBODY,
    /* A drained node serves administrators. They may reach no other node, and must be able to end
     * the drain. A node that is only stopping does not. */
    OPERATION_DRAINED_ADMINS,
    /* A drained or stopping node serves all callers. Clients must learn where the other nodes are,
     * and a restarted member may need its key. */
    OPERATION_DRAINED_ANYBODY,
    /* So does a node that is starting, because no other node has the data. */
    OPERATION_DRAINED_ALWAYS,
};

/* The bit of a role in operation.roles: OPERATION_ROLE(CO). */
#define OPERATION_ROLE(role) (1u << QUADHSM__ROLE__ROLE_##role)

struct operation {
    const char *name; /* in the protocol; for logs, the audit trail and metrics */
    unsigned from;    /* bits of enum operation_origin */
    enum operation_partition partition;
    unsigned roles; /* a ticket of one of these roles is needed; 0: none */
    enum operation_access access;
    enum operation_pace pace;
    enum operation_confirm confirm;
    enum operation_drained drained;
    /* A change needs an approval if the policy guards one of its effects. A row with only @harmless
     * never needs one. In a row with both, @harmless describes the harmless cases, and a judge
     * (node/approval/judge.h) recognizes them. A row with neither counts as having all effects. */
    unsigned effects;               /* bits of enum effect: all that the operation can lead to */
    Quadhsm__ApprovalKind approval; /* the kind that its approval is listed under */
    const char *harmless;           /* why it leads to no effect, in full sentences */
    bool ticket_optional;           /* a ticket is checked if there is one, though none is needed */
    bool local_without_login;       /* @roles does not apply at the control socket */
    bool objects;                   /* it reads or changes the objects of the named partition */
    bool monitors;                  /* clients that only monitor may ask for it */
    bool admin;                     /* the client must be enrolled as administrator */
    bool restricts;                 /* the client waits until all data nodes have the change */
    bool locked; /* works without the cluster key, and on a node that is stopping or stale */
};

/* The row of @op_case (Quadhsm__Request.op_case), or NULL if the table has none.
 * Owns: the table, forever. Thread: any. */
const struct operation *operation_find(unsigned op_case);

/* The message of the operation inside @request, whose op_case must be known. */
const ProtobufCMessage *operation_message(const Quadhsm__Request *request);

/* The name that logs, the audit trail and metrics give a Use of this UseKind, or NULL. */
#define OPERATION_USES 4u
const char *operation_use_name(unsigned kind);

/* Is the operation done once for each request id? Then a client may repeat the request after an
 * unclear outcome. */
bool operation_is_once(const struct operation *operation);

#endif
