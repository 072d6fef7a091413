/* Sends this node's events to syslog and to a file, as the configuration says (audit.syslog,
 * audit.file). Both are copies: the record is in the store. Events that cannot be sent are counted
 * in the node's log, and no answer waits for them. Thread: one at a time. */
#ifndef QH_NODE_AUDIT_OUTPUT_H
#define QH_NODE_AUDIT_OUTPUT_H

#include "base/bytes.h"
#include "base/err.h"
#include "proto/audit.pb-c.h"

struct audit_output;

#define AUDIT_SYSLOG_SOCKET "/dev/log"
#define AUDIT_TELL_MS 60000u /* the least time between two warnings about one destination */

/* @syslog is the socket of the system's log, and @file is a path. Either may be NULL, and either
 * may appear later. Errors: QH_ENOMEM. Owns: the three strings must outlive the output. */
QH_RESULT audit_output_new(const char *node, const char *syslog, const char *file,
                           struct audit_output **ret_output);
void audit_output_free(struct audit_output *output); /* NULL is allowed */
/* If the file is on the same file system as the data directory @data, its lines count as lost
 * instead of growing into the reserve of that disk. */
void audit_output_spare(struct audit_output *output, const char *data);

/* @event: a packed AuditEvent of this node. */
void audit_output_event(struct audit_output *output, struct bytes event);
/* Call this after some events: it writes the collected lines to the file. If the file was moved
 * away, a new one is created. Each file gets at least the mode 0640. */
void audit_output_flush(struct audit_output *output);

/* Count @count events as lost, because they did not get as far as this module. */
void audit_output_miss(struct audit_output *output, unsigned count);
/* Call this regularly, also without events. It logs the lost lines whose warning is due. The first
 * call corrects the mode of an existing file. */
void audit_output_tick(struct audit_output *output, uint64_t now_ms);
/* Log all lost lines now, because the node stops. */
void audit_output_tell(struct audit_output *output);

/* Events of the audit trail as lines of JSON, for programs that collect logs. The fields have the
 * names of `quadhsm audit list --json`, and "time" is the time in UTC. Pure. Thread: any. */
#define AUDIT_JSON_ROOM 16384u

/* Write one line, including its newline. Bytes that are not text appear as \xNN, and labels are cut
 * to fit. Returns the line's length. */
size_t audit_json_line(const Quadhsm__AuditEvent *event, const char *node,
                       char ret_line[AUDIT_JSON_ROOM]);

#endif
