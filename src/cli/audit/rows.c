/* Sorts and prints the events of the audit trail. */
#include "cli/audit/rows.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/mech/name.h"
#include "wire/frame.h"

struct audit_row {
    uint64_t order_ms; /* the event's time, but not before that of the event before it */
    size_t index;
    Quadhsm__AuditEvent *event;
};

/* Events of the cluster's trail have a revision, uses of keys have none. */
static bool is_use(const Quadhsm__AuditEvent *event)
{
    return event->revision == 0;
}

/* ---- collecting ---- */

static QH_RESULT copy(const Quadhsm__AuditEvent *event, Quadhsm__AuditEvent **ret_copy)
{
    ProtobufCMessage *message;
    struct buffer frame;
    enum qh_err err = wire_pack(&event->base, &frame);

    if (err != QH_OK) {
        return err;
    }
    err = wire_unpack_whole(&quadhsm__audit_event__descriptor, wire_frame_body(frame), &message);
    wire_frame_free(&frame);
    if (err == QH_OK) {
        *ret_copy = (Quadhsm__AuditEvent *)message;
    }
    return err;
}

static bool is_same_chain(const Quadhsm__AuditEvent *left, const Quadhsm__AuditEvent *right)
{
    return is_use(left) == is_use(right) && (!is_use(left) || strcmp(left->node, right->node) == 0);
}

QH_RESULT audit_rows_add(struct audit_rows *rows, const Quadhsm__AuditEvent *event)
{
    struct audit_row row = {.order_ms = event->unix_ms, .index = rows->count};
    enum qh_err err;

    if (rows->count == rows->room) {
        size_t room = 2 * rows->room + 256;
        struct audit_row *more = reallocarray(rows->list, room, sizeof *more);

        if (more == NULL) {
            return QH_ENOMEM;
        }
        rows->list = more;
        rows->room = room;
    }
    err = copy(event, &row.event);
    if (err != QH_OK) {
        return err;
    }
    if (rows->count > 0) {
        const struct audit_row *before = &rows->list[rows->count - 1];

        if (is_same_chain(before->event, event) && before->order_ms > row.order_ms) {
            row.order_ms = before->order_ms;
        }
    }
    rows->list[rows->count++] = row;
    return QH_OK;
}

static int compare(const void *left, const void *right)
{
    const struct audit_row *a = left, *b = right;

    if (a->order_ms != b->order_ms) {
        return a->order_ms < b->order_ms ? -1 : 1;
    }
    return a->index < b->index ? -1 : a->index > b->index;
}

void audit_rows_sort(struct audit_rows *rows)
{
    if (rows->count > 0) {
        qsort(rows->list, rows->count, sizeof *rows->list, compare);
    }
}

void audit_rows_close(struct audit_rows *rows)
{
    for (size_t i = 0; i < rows->count; i++) {
        wire_message_free(&rows->list[i].event->base);
    }
    free(rows->list);
    memset(rows, 0, sizeof *rows);
}

/* ---- for programs ---- */

/* A value of more than 64 bytes is left out. */
static json_t *hex_json(ProtobufCBinaryData bytes)
{
    return cli_json_hex(bytes.data, bytes.len <= 64 ? bytes.len : 0);
}

static json_t *label_json(ProtobufCBinaryData label)
{
    char text[256];

    output_safe((const char *)label.data, label.len, text, sizeof text);
    return json_string(text);
}

static json_t *objects_json(const Quadhsm__AuditEvent *event)
{
    json_t *objects = json_array();

    for (size_t i = 0; i < event->n_objects; i++) {
        const Quadhsm__AuditObject *object = event->objects[i];

        (void)json_array_append_new(
            objects, json_pack("{s:o, s:o, s:o, s:I}", "object", hex_json(object->object), "id",
                               hex_json(object->id), "label", label_json(object->label), "class",
                               (json_int_t)object->object_class));
    }
    return objects;
}

static void add_use(json_t *json, const Quadhsm__AuditEvent *event)
{
    (void)json_object_set_new(json, "mechanism", json_integer((json_int_t)event->mechanism));
    (void)json_object_set_new(json, "count",
                              json_integer(event->count > 0 ? (json_int_t)event->count : 1));
    if (event->since_unix_ms > 0) {
        (void)json_object_set_new(json, "since_unix_ms",
                                  json_integer((json_int_t)event->since_unix_ms));
    }
    if (event->digest.len > 0) {
        (void)json_object_set_new(json, "sha256", hex_json(event->digest));
    }
    if (event->request.len > 0) {
        (void)json_object_set_new(json, "request", hex_json(event->request));
    }
}

json_t *audit_event_json(const Quadhsm__AuditEvent *event)
{
    json_t *json =
        json_pack("{s:I, s:I, s:I, s:o, s:s, s:s, s:s, s:o, s:o, s:o, s:o, s:o}", "number",
                  (json_int_t)event->number, "revision", (json_int_t)event->revision, "unix_ms",
                  (json_int_t)event->unix_ms, "node", cli_json_text(event->node), "operation",
                  event->operation, "result",
                  event->error == 0 ? "done" : err_message((enum qh_err)event->error), "role",
                  cli_role_word((int)event->role), "client", cli_json_text(event->client), "user",
                  cli_json_text(event->user), "partition", cli_json_text(event->partition_name),
                  "details", cli_json_text(event->details), "objects", objects_json(event));

    if (event->approval.len > 0) {
        (void)json_object_set_new(json, "approval", hex_json(event->approval));
        (void)json_object_set_new(json, "officers", cli_json_text(event->officers));
    }
    if (is_use(event)) {
        add_use(json, event);
    }
    return json;
}

json_t *audit_rows_json(const struct audit_rows *rows)
{
    json_t *array = json_array();

    for (size_t i = 0; i < rows->count; i++) {
        (void)json_array_append_new(array, audit_event_json(rows->list[i].event));
    }
    return array;
}

/* ---- for people ---- */

/* Print an unknown mechanism as a number, because a newer node may know more mechanisms. */
void audit_mechanism_text(uint64_t mechanism, char ret_text[AUDIT_MECHANISM_ROOM])
{
    const char *name = mech_name(mechanism);

    if (name != NULL) {
        (void)snprintf(ret_text, AUDIT_MECHANISM_ROOM, "%s", name);
    } else {
        (void)snprintf(ret_text, AUDIT_MECHANISM_ROOM, "mechanism 0x%" PRIx64, mechanism);
    }
}

/* Add a cell such as "maria at app (co)". The node's name stands in for a missing client. */
static void cell_who(struct table *table, const Quadhsm__AuditEvent *event)
{
    const char *role = cli_role_word((int)event->role);
    bool local = event->client[0] == '\0';

    table_cell(table, STYLE_PLAIN, "%s%s%s%s%s%s%s", event->user,
               event->user[0] != '\0' ? " at " : "", local ? "node " : "",
               local ? event->node : event->client, role[0] != '\0' ? " (" : "", role,
               role[0] != '\0' ? ")" : "");
}

static void cell_what(struct table *table, const Quadhsm__AuditEvent *event)
{
    const char *between = event->details[0] != '\0' ? " " : "";
    char label[160] = "", times[48] = "", mechanism[AUDIT_MECHANISM_ROOM] = "";

    if (event->n_objects > 0) {
        output_safe((const char *)event->objects[0]->label.data, event->objects[0]->label.len,
                    label, sizeof label);
    }
    if (event->mechanism > 0) {
        audit_mechanism_text(event->mechanism, mechanism);
    }
    if (event->count > 1) {
        (void)snprintf(times, sizeof times, ", %" PRIu64 " times", event->count);
    }
    if (event->n_objects > 0) {
        table_cell(table, STYLE_PLAIN, "%s%s\"%s\"%s%s%s%s", event->details, between, label,
                   event->n_objects > 1 ? " ..." : "", mechanism[0] != '\0' ? " " : "", mechanism,
                   times);
    } else {
        table_cell(table, STYLE_PLAIN, "%s", event->details);
    }
}

static void print_row(struct table *table, const Quadhsm__AuditEvent *event)
{
    char time[OUTPUT_TIME_ROOM];

    if (is_use(event)) {
        table_cell(table, STYLE_DIM, "%s %" PRIu64, event->node, event->number);
    } else {
        table_cell(table, STYLE_DIM, "%" PRIu64, event->number);
    }
    table_cell(table, STYLE_PLAIN, "%s", output_time(event->unix_ms / 1000, TIME_SECOND, time));
    cell_who(table, event);
    table_cell(table, STYLE_BOLD, "%s", event->operation);
    table_cell(table, STYLE_PLAIN, "%s", event->partition_name);
    cell_what(table, event);
    table_cell(table, event->error == 0 ? STYLE_GOOD : STYLE_BAD, "%s",
               event->error == 0 ? "done" : err_message((enum qh_err)event->error));
}

void audit_rows_print(const struct audit_rows *rows, const struct output *output)
{
    static const char *const heads[] = {">event",    "time (UTC)", "who",    "operation",
                                        "partition", "what",       "result", NULL};
    struct table table;

    table_init(&table, heads);
    for (size_t i = 0; i < rows->count; i++) {
        print_row(&table, rows->list[i].event);
    }
    table_print(&table, output, 0, true);
}
