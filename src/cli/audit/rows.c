/* Prints the events of the audit trail. */
#include "cli/audit/rows.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "crypto/mech/mech.h"

#define SENTENCE_ROOM 1024u
#define OBJECT_ROOM 512u

/* Events of the cluster's trail have a revision, uses of keys have none. */
static bool is_use(const Quadhsm__AuditEvent *event)
{
    return event->revision == 0;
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

static const char *sentence_of(const Quadhsm__AuditEvent *event, char ret_text[SENTENCE_ROOM])
{
    output_safe((const char *)event->sentence.data, event->sentence.len, ret_text, SENTENCE_ROOM);
    return ret_text;
}

static void add_text(json_t *json, const char *name, ProtobufCBinaryData text)
{
    if (text.len > 0) {
        (void)json_object_set_new(json, name, label_json(text));
    }
}

static json_t *objects_json(const Quadhsm__AuditEvent *event)
{
    json_t *objects = json_array();

    for (size_t i = 0; i < event->n_objects; i++) {
        const Quadhsm__AuditObject *object = event->objects[i];
        json_t *json = json_pack("{s:o, s:o, s:o, s:I}", "object", hex_json(object->object), "id",
                                 hex_json(object->id), "label", label_json(object->label), "class",
                                 (json_int_t)object->object_class);

        add_text(json, "folder", object->folder);
        add_text(json, "name", object->name);
        if (object->version > 0) {
            (void)json_object_set_new(json, "version", json_integer((json_int_t)object->version));
        }
        add_text(json, "traits", object->traits);
        (void)json_array_append_new(objects, json);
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

    if (event->sentence.len > 0) {
        char text[SENTENCE_ROOM];

        (void)json_object_set_new(json, "sentence", json_string(sentence_of(event, text)));
    }
    if (event->approval.len > 0) {
        (void)json_object_set_new(json, "approval", hex_json(event->approval));
        (void)json_object_set_new(json, "officers", cli_json_text(event->officers));
    }
    add_text(json, "reference", event->reference);
    add_text(json, "caller", event->caller);
    if (event->credential.len > 0) {
        (void)json_object_set_new(json, "credential", hex_json(event->credential));
    }
    if (is_use(event)) {
        add_use(json, event);
    }
    return json;
}

/* Print an element of the array as output_json() would. */
static int print_json(const struct audit_rows *rows, const Quadhsm__AuditEvent *event)
{
    JSON_SCOPED json_t *json = audit_event_json(event);
    char *text = json != NULL ? json_dumps(json, JSON_INDENT(2) | JSON_PRESERVE_ORDER) : NULL;
    char *rest = text;

    if (text == NULL) {
        return output_fail(rows->output, QH_ENOMEM, NULL, "printing");
    }
    (void)fputc(rows->count == 0 ? '[' : ',', rows->output->out);
    while (rest != NULL) {
        (void)fprintf(rows->output->out, "\n%s  %s", rows->indent, strsep(&rest, "\n"));
    }
    free(text);
    return EXIT_DONE;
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

    if (local && event->node[0] == '\0') { /* A reseal has written the event into a backup. */
        table_cell(table, STYLE_PLAIN, "reseal");
        return;
    }
    table_cell(table, STYLE_PLAIN, "%s%s%s%s%s%s%s", event->user,
               event->user[0] != '\0' ? " at " : "", local ? "node " : "",
               local ? event->node : event->client, role[0] != '\0' ? " (" : "", role,
               role[0] != '\0' ? ")" : "");
}

/* Most sentences are too long for a table, so only a row that names nothing else gets one. */
static bool needs_sentence(const Quadhsm__AuditEvent *event)
{
    return event->sentence.len > 0 && event->partition_name[0] == '\0' &&
           strchr(event->details, '"') == NULL;
}

/* Write the label as commands take it, and the name unless the label begins with it. An object
 * that has a folder but no label appears as its id. */
static void describe_object(const Quadhsm__AuditObject *object, char ret_text[OBJECT_ROOM])
{
    const size_t size = object->name.len;
    char label[160], folder[160], name[160];
    bool label_tells =
        size == 0 ||
        (object->label.len >= size && memcmp(object->label.data, object->name.data, size) == 0 &&
         (object->label.len == size || object->label.data[size] == ':'));

    if (object->label.len == 0 && object->folder.len > 0 && object->object.len == OBJECT_ID_SIZE) {
        cli_hex(object->object.data, object->object.len, ret_text, OBJECT_ROOM);
        return;
    }
    output_safe((const char *)object->label.data, object->label.len, label, sizeof label);
    output_safe((const char *)object->folder.data, object->folder.len, folder, sizeof folder);
    output_safe((const char *)object->name.data, size, name, sizeof name);
    (void)snprintf(ret_text, OBJECT_ROOM, "\"%s%s%s\"", folder, folder[0] != '\0' ? "/" : "",
                   label);
    if (!label_tells) {
        (void)text_append(ret_text, OBJECT_ROOM, " (%s:v%" PRIu64 ")", name, object->version);
    }
}

static void cell_what(struct table *table, const Quadhsm__AuditEvent *event)
{
    const char *between = event->details[0] != '\0' ? " " : "";
    char object[OBJECT_ROOM] = "", times[48] = "", mechanism[AUDIT_MECHANISM_ROOM] = "";

    if (event->n_objects > 0) {
        describe_object(event->objects[0], object);
    }
    if (event->mechanism > 0) {
        audit_mechanism_text(event->mechanism, mechanism);
    }
    if (event->count > 1) {
        (void)snprintf(times, sizeof times, ", %" PRIu64 " times", event->count);
    }
    if (event->n_objects > 0) {
        table_cell(table, STYLE_PLAIN, "%s%s%s%s%s%s%s", event->details, between, object,
                   event->n_objects > 1 ? " ..." : "", mechanism[0] != '\0' ? " " : "", mechanism,
                   times);
    } else if (needs_sentence(event)) {
        char text[SENTENCE_ROOM];

        table_cell(table, STYLE_PLAIN, "%s%s(%s)", event->details, between,
                   sentence_of(event, text));
    } else {
        table_cell(table, STYLE_PLAIN, "%s%s", event->details,
                   event->details[0] == '\0' && times[0] != '\0' ? times + 2 : times);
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

/* ---- batches ---- */

void audit_rows_init(struct audit_rows *rows, const struct output *output, const char *indent)
{
    static const char *const heads[] = {">event",    "time (UTC)", "who",    "operation",
                                        "partition", "what",       "result", NULL};

    *rows =
        (struct audit_rows){.output = output, .indent = indent, .printed_ms = clock_monotonic_ms()};
    table_init(&rows->table, heads);
}

void audit_rows_close(struct audit_rows *rows)
{
    table_close(&rows->table);
}

static bool is_unread(FILE *out)
{
    struct pollfd end = {.fd = fileno(out)};

    return poll(&end, 1, 0) == 1 && (end.revents & (POLLERR | POLLHUP)) != 0;
}

/* A reader such as head(1) ends when it has seen enough, which is no error. */
static int flush(struct audit_rows *rows)
{
    FILE *out = rows->output->out;
    bool failed = fflush(out) != 0 || ferror(out) != 0;
    int errnum = errno;

    rows->printed = rows->count;
    rows->printed_ms = clock_monotonic_ms();
    rows->unread = is_unread(out);
    if (rows->unread) {
        __fpurge(out);
        clearerr(out);
    } else if (failed) {
        return output_fail(rows->output, QH_EIO, strerror(errnum), "printing the events");
    }
    return EXIT_DONE;
}

int audit_rows_add(struct audit_rows *rows, const Quadhsm__AuditEvent *event)
{
    if (event != NULL) {
        if (!rows->output->json) {
            print_row(&rows->table, event);
        } else if (print_json(rows, event) != EXIT_DONE) {
            return EXIT_FAILED;
        }
        rows->count++;
    }
    if (rows->count - rows->printed < AUDIT_ROWS_BATCH_MAX &&
        clock_monotonic_ms() - rows->printed_ms < AUDIT_ROWS_WAIT_MS) {
        return EXIT_DONE;
    }
    if (rows->table.count > 0) {
        table_print(&rows->table, rows->output, 0, rows->printed == 0);
    }
    return flush(rows);
}

int audit_rows_end(struct audit_rows *rows, const char *suffix)
{
    if (!rows->output->json) {
        table_print(&rows->table, rows->output, 0, rows->printed == 0);
    } else if (rows->count == 0) {
        (void)fprintf(rows->output->out, "[]%s", suffix);
    } else {
        (void)fprintf(rows->output->out, "\n%s]%s", rows->indent, suffix);
    }
    return flush(rows);
}
