/* Merges the events of several chains by their time. Each chain has a lane, which is a queue of
 * events in a spool. Events of the same lane keep their order, also if a clock was set back. At
 * equal times the earlier lane comes first. Thread: one. */
#ifndef QH_CLI_AUDIT_MERGE_H
#define QH_CLI_AUDIT_MERGE_H

#include "cli/term/spool.h"
#include "proto/audit.pb-c.h"

struct audit_lane {
    const struct spool *spool;
    uint64_t at, end;          /* the offsets of the events that wait in the spool */
    Quadhsm__AuditEvent *head; /* the next event, which has left the spool; NULL: none */
    bool open;                 /* more events may be added when these are gone */
    uint64_t read_unix_ms;     /* if it is open: the time up to which its chain was read */
};

/* Append an event in the form that lanes read. Errors: those of wire_pack() and the spool. */
QH_RESULT audit_merge_put(struct spool *spool, const Quadhsm__AuditEvent *event);

/* Find the lane whose turn it is, or @count if all have ended. If this lane has a head, that is the
 * next event, and the caller drops it after use. Otherwise the caller must add events to the lane,
 * advance its time or close it. Errors: those of the spool. */
QH_RESULT audit_merge_next(struct audit_lane *lanes, size_t count, size_t *ret_index);
/* Release the head, if there is one. */
void audit_merge_drop(struct audit_lane *lane);

#endif
