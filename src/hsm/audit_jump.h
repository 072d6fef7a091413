/* Makes the numbers of the audit trail jump, so that a restored or recovered cluster repeats no
 * number of the cluster before it. The new cluster cannot know how far the old one has counted. It
 * therefore continues at the Unix time in microseconds, which no cluster overtakes by counting.
 *
 * Only the numbers of events jump. The numbers of blocks and the links continue, so the signature
 * of the next block proves that no event lies in the gap.
 *
 * Pure except for random numbers. Thread: any. */
#ifndef QH_HSM_AUDIT_JUMP_H
#define QH_HSM_AUDIT_JUMP_H

#include "hsm/record.h"
#include "proto/audit.pb-c.h"

#define AUDIT_JUMP_EVENTS_PER_MS 1000u
#define AUDIT_JUMP_START UINT64_C(1767225600000000) /* 2026-01-01; each jump ends above it */
#define AUDIT_JUMP_END (UINT64_C(1) << 53)          /* smaller numbers are exact in JSON */

/* The operations of the events that explain a jump. */
#define AUDIT_JUMP_RESTORE "cluster_restore"
#define AUDIT_JUMP_RECOVER "cluster_recover"

/* Choose the number of the first event after a jump. It is above @last_event. @known_unix_ms is a
 * time that has certainly passed. If the clock is behind that time or behind @last_event, or
 * absurdly ahead, the number is random, because two such clocks may show the same time. */
uint64_t audit_jump_choose(uint64_t last_event, uint64_t known_unix_ms, uint64_t now_unix_ms);

/* Make the next value of the record c/audit, which says that a jump is due. Events that wait for a
 * block get their numbers after the jump, and keep their order.
 * Errors: those of record_open(). Owns: wire_message_free(). */
QH_RESULT audit_jump_head(const struct keyring *keyring, const struct store *store,
                          uint64_t known_unix_ms, uint64_t now_unix_ms,
                          Quadhsm__AuditHead **ret_head);

/* Make the jump that is due, if any. Call this on the record c/audit before using its numbers. */
void audit_jump_apply(Quadhsm__AuditHead *head);

#endif
