/* Uses of keys that a node writes together, as bytes (all numbers little-endian):
 *
 *   u8 version, u64 time in Unix ms, 32 bytes link of the use before, then for each use: u32 size,
 *   and an AuditEvent (proto/audit.proto)
 *
 * Pure. Thread: any. */
#ifndef QH_NODE_USAGE_GROUP_H
#define QH_NODE_USAGE_GROUP_H

#include "base/bytes.h"
#include "base/err.h"
#include "crypto/audit/chain.h"

#define USAGE_GROUP_SIZE_MAX (512u << 10)
#define USAGE_EVENT_SIZE_MAX 8192u

/* Begin a group in @writer, whose room is USAGE_GROUP_SIZE_MAX. */
void usage_group_begin(struct bytes_writer *writer, uint64_t unix_ms,
                       const uint8_t before[AUDIT_LINK_SIZE]);
/* Returns false if the group has no room for @event. */
bool usage_group_add(struct bytes_writer *writer, struct bytes event);

struct usage_group {
    uint64_t unix_ms;
    const uint8_t *before; /* points into the bytes that were read */
    uint64_t count;
    struct bytes_reader events; /* for usage_group_next() */
};
/* Read a group and check all of it. Errors: QH_EVERSION, QH_EMALFORMED. */
QH_RESULT usage_group_read(struct bytes plain, struct usage_group *ret_group);
/* Returns false after the last event. */
bool usage_group_next(struct usage_group *group, struct bytes *ret_event);

#endif
