/* Events of the audit trail as lines of JSON, for programs that collect logs. The fields have the
 * names of `quadhsm audit list --json`, and "time" is the time in UTC. Pure. Thread: any. */
#ifndef QH_NODE_AUDIT_JSON_H
#define QH_NODE_AUDIT_JSON_H

#include <stddef.h>

#include "proto/audit.pb-c.h"

#define AUDIT_JSON_ROOM 16384u

/* Write one line, including its newline. Bytes that are not text appear as \xNN, and labels are cut
 * to fit. Returns the line's length. */
size_t audit_json_line(const Quadhsm__AuditEvent *event, const char *node,
                       char ret_line[AUDIT_JSON_ROOM]);

#endif
