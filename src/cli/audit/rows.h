/* Prints events of the audit trail as they come: as a table for people, or as a JSON array. The
 * table is printed in batches, and a column gets wider when a later batch needs that.
 * Thread: one. */
#ifndef QH_CLI_AUDIT_ROWS_H
#define QH_CLI_AUDIT_ROWS_H

#include "cli/core/cli.h"
#include "proto/audit.pb-c.h"

#define AUDIT_ROWS_BATCH_MAX 1000u /* events that may wait to be printed */
#define AUDIT_ROWS_WAIT_MS 2000u   /* how long they wait for more */

struct audit_rows {
    const struct output *output;
    const char *indent; /* of the array's closing bracket */
    struct table table;
    uint64_t count, printed;
    uint64_t printed_ms; /* when the last batch was printed */
    bool unread;         /* the reader of the pipe is gone, so the caller should stop */
};
void audit_rows_init(struct audit_rows *rows, const struct output *output, const char *indent);
/* Add @event, which may be NULL, and print a batch if it is due. Returns an exit status. */
int audit_rows_add(struct audit_rows *rows, const Quadhsm__AuditEvent *event);
/* Print the rest. Only this closes the array, so the output of a failed command is not valid JSON.
 * @suffix follows the array. Returns an exit status. */
int audit_rows_end(struct audit_rows *rows, const char *suffix);
void audit_rows_close(struct audit_rows *rows);

#define AUDIT_MECHANISM_ROOM 64u
void audit_mechanism_text(uint64_t mechanism, char ret_text[AUDIT_MECHANISM_ROOM]);
/* Returns NULL if there is no memory. */
json_t *audit_event_json(const Quadhsm__AuditEvent *event);

#endif
