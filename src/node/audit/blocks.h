/* Builds the chain of the audit trail. The leader moves events from their records (event.h)
 * into blocks (proto/audit.proto), in the order of their transactions. One transaction removes the
 * events and adds the block, so each event is in exactly one place at any time. Blocks are signed
 * (crypto/audit/chain.h). retention.h removes the oldest blocks. In an older format, a new block
 * removes those that are more than AUDIT_EVENTS_DEFAULT events behind it.
 *
 * Thread: control. */
#ifndef QH_NODE_AUDIT_BLOCKS_H
#define QH_NODE_AUDIT_BLOCKS_H

#include "node/control/job.h"

#define AUDIT_INTERVAL_MS 1000u     /* between checks when there are few events */
#define AUDIT_BLOCK_EVENTS_MAX 48u  /* as many as fit into a transaction */
#define AUDIT_BLOCK_SIZE_MAX 40000u /* bytes of events; a larger event gets its own block */

extern const struct job_type audit_blocks_job;

/* Build the change that adds the next block. Errors: QH_ENOTFOUND (there are no events),
 * QH_ECORRUPT (a record does not open), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT audit_blocks_build(const struct keyring *keyring, const struct directory *directory,
                             const struct store *store, uint64_t now_unix_ms,
                             struct change_list *list);

/* Answer an AuditRead with the page that it asks for. Errors: those of opening and signing. */
QH_RESULT audit_blocks_read(struct request *request, const struct store *store);

/* Names the members in the end of the audit trail, so that a verifier knows whose uses of keys an
 * export must have (crypto/audit/export.h). Thread: control, between view_enter() and
 * view_leave().
 *
 * Complete the answer to an AuditRead, if the client has asked for the members and the page has the
 * end. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT audit_members_add(struct request *request);

#endif
