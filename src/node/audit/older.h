/* Writes and reads the blocks with older events of officers (retention.h).
 *
 * A reader gets the blocks of both chains in the order of their events. Then it gets a signed end
 * of each chain, which names the first event of the trail, and in the same page the block with that
 * event. So a block that leaves the trail during the reading is neither missed nor read twice.
 *
 * Thread: control. */
#ifndef QH_NODE_AUDIT_OLDER_H
#define QH_NODE_AUDIT_OLDER_H

#include "node/control/change_list.h"
#include "node/control/trail.h"
#include "proto/audit.pb-c.h"

#define AUDIT_OLDER_ENDS 2u /* one for each chain */
#define AUDIT_RUN_EVENTS_MAX 48u

/* Consecutive events of one role in a block of the trail. */
struct audit_run {
    enum hsm_role role;
    uint64_t first_event;
    ProtobufCBinaryData *events;
    size_t count; /* at most AUDIT_RUN_EVENTS_MAX */
};

/* Add @run as a block to its chain in @trail, and the block's record to @list.
 * Errors: those of audit_sign() and record_seal(). */
QH_RESULT audit_older_append(const struct keyring *keyring, const struct store *store,
                             const struct audit_run *run, uint64_t now_unix_ms, struct trail *trail,
                             struct change_list *list);

struct audit_older_reading {
    const struct keyring *keyring;
    const struct store *store;
    uint64_t after;       /* the first event of the last block that the reader has */
    uint64_t trail_event; /* the first event of the trail */
    uint64_t now_unix_ms;
    size_t blocks_max;
};

/* Add the next blocks to @page, until it has blocks_max of them. Then page->more is set. If no
 * block is left before that, add the ends. Adds nothing if no event has left the trail. Errors:
 * those of record_open() and audit_sign(). */
QH_RESULT audit_older_read(const struct audit_older_reading *reading, Quadhsm__AuditPage *page);

#endif
