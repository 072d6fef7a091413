/* Prints events of the audit trail for people and programs. Thread: one. */
#ifndef QH_CLI_AUDIT_ROWS_H
#define QH_CLI_AUDIT_ROWS_H

#include "cli/core/cli.h"
#include "proto/audit.pb-c.h"

/* Events of several chains, ordered by time. Events of the same chain keep their order. */
struct audit_rows {
    struct audit_row *list;
    size_t count, room;
};
/* Copies the event. Errors: QH_ENOMEM. */
QH_RESULT audit_rows_add(struct audit_rows *rows, const Quadhsm__AuditEvent *event);
void audit_rows_sort(struct audit_rows *rows);
/* Print the events as a table, or return them as an array for --json. */
json_t *audit_rows_json(const struct audit_rows *rows);
void audit_rows_print(const struct audit_rows *rows, const struct output *output);
void audit_rows_close(struct audit_rows *rows);

#define AUDIT_MECHANISM_ROOM 64u
void audit_mechanism_text(uint64_t mechanism, char ret_text[AUDIT_MECHANISM_ROOM]);
json_t *audit_event_json(const Quadhsm__AuditEvent *event);

#endif
