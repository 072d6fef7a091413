/* Reads from the records which events the audit trail has, and how far it was exported.
 * node/audit/retention.h explains the chains. Thread: control. */
#ifndef QH_NODE_CONTROL_TRAIL_H
#define QH_NODE_CONTROL_TRAIL_H

#include "crypto/audit/chain.h"
#include "health/facts.h"
#include "hsm/directory.h"
#include "hsm/record.h"
#include "node/request/node.h"

struct trail_older { /* AuditOlder of proto/audit.proto */
    uint64_t last, dropped, since_event;
    uint8_t link[AUDIT_LINK_SIZE];
};

/* The numbers of events can jump, so the limits work with counts. All counts begin at one event. */
struct trail {
    uint64_t last_event;
    uint64_t unbroken; /* the events up to @last_event whose numbers have no jump */
    uint64_t count;    /* all events up to @last_event */
    uint64_t left;     /* the events that have left the trail */
    uint64_t exported; /* the events up to the end of the newest export */
    struct trail_older so, po;
};

/* Errors: those of record_open(). */
QH_RESULT trail_load(const struct keyring *keyring, const struct store *store,
                     struct trail *ret_trail);

/* The chain of @role, which is HSM_ROLE_SO or HSM_ROLE_PO. */
struct trail_older *trail_older(struct trail *trail, enum hsm_role role);

/* Compare @trail with the limits of @directory. */
struct facts_trail trail_use(const struct trail *trail, const struct directory *directory);

/* The same for this node's records. All zero if the node is locked, or the cluster's format has no
 * retention. Inside view_enter(). */
struct facts_trail trail_use_of(const struct node *node);

#endif
