/* Writes and reads the details of the events with which a resealed cluster's audit trail begins
 * (trail.h). Pure. Thread: any. */
#ifndef QH_HSM_RESEAL_TRAIL_EVENT_H
#define QH_HSM_RESEAL_TRAIL_EVENT_H

#include "base/limits.h"
#include "base/text.h"
#include "crypto/audit/chain.h"
#include "proto/audit.pb-c.h"

#define TRAIL_EVENT_RESEAL "cluster_reseal"
#define TRAIL_EVENT_CARRIED "carried_over"

/* What the first event says of the reseal, and of the trail before it. */
struct trail_event_reseal {
    bool stolen;
    uint64_t grace_s;
    uint8_t old_key[AUDIT_PUBLIC_SIZE];
    uint64_t last_event; /* 0: the backup has no signed event, or the end of its trail is damaged */
    uint8_t last_hash[AUDIT_LINK_SIZE];
};
/* The caller may append further fields. */
void trail_event_write_reseal(const struct trail_event_reseal *reseal, struct text *details);
/* Returns false for any other event. */
bool trail_event_read_reseal(const Quadhsm__AuditEvent *event,
                             struct trail_event_reseal *ret_reseal);

/* A trace shows that the cluster has had a name. `quadhsm deploy` needs traces to bring nothing
 * back that was removed (cli/deploy/removed.c), so a reseal carries them over. */
enum trail_trace_kind {
    TRACE_NODE_REMOVED,
    TRACE_OFFICER_REMOVED,
    TRACE_PARTITION_CREATED,
    TRACE_CLIENT_REVOKED,
    TRACE_ACCESS_CHANGED, /* of a client, in the event's partition */
    TRACE_KINDS
};
struct trail_trace {
    enum trail_trace_kind kind;
    char name[NODE_NAME_LENGTH_MAX + 1]; /* no other kind has longer names */
};
/* The operation that leaves such a trace. */
const char *trail_event_operation(enum trail_trace_kind kind);
/* Write the details of a TRAIL_EVENT_CARRIED. */
void trail_event_write_trace(const struct trail_trace *trace, struct text *details);
/* Read the trace of a successful event, original or carried over. Returns false if it has none. */
bool trail_event_read_trace(const char *operation, const char *details,
                            struct trail_trace *ret_trace);

#endif
