/* Writes events as lines of JSON. */
#include "node/audit/output.h"

#include <inttypes.h>
#include <stdbool.h>
#include <string.h>

#include "base/assert.h"
#include "base/err.h"
#include "base/role.h"
#include "base/text.h"
#include "base/utf8.h"

#define TEXT_MAX 800u   /* bytes of one string; enough for an event's details */
#define OBJECTS_MAX 20u /* objects that one line names */

static void put_text(struct text *line, const char *name, const char *text, size_t size)
{
    bool is_text = utf8_is_text(text, size);

    if (size > TEXT_MAX) {
        size = TEXT_MAX;
        is_text = utf8_is_text(text, size);
    }
    text_add(line, ",\"%s\":\"", name);
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = (uint8_t)text[i];

        if (byte == '"' || byte == '\\') {
            text_add(line, "\\%c", byte);
        } else if (byte < 0x20 || byte == 0x7f || (byte >= 0x80 && !is_text)) {
            text_add(line, "\\\\x%02x", byte);
        } else {
            text_put(line, text + i, 1);
        }
    }
    text_add(line, "\"");
}

static void put_bytes(struct text *line, const char *name, ProtobufCBinaryData text)
{
    if (text.len > 0) {
        put_text(line, name, (const char *)text.data, text.len);
    }
}

static void put_string(struct text *line, const char *name, const char *text)
{
    if (text[0] != '\0') {
        put_text(line, name, text, strlen(text));
    }
}

static void put_hex(struct text *line, const char *name, ProtobufCBinaryData bytes)
{
    text_add(line, ",\"%s\":\"", name);
    for (size_t i = 0; i < bytes.len && i < 64; i++) {
        text_add(line, "%02x", bytes.data[i]);
    }
    text_add(line, "\"");
}

static void put_time(struct text *line, uint64_t unix_ms)
{
    char text[32];

    (void)text_time(unix_ms / 1000, "%Y-%m-%dT%H:%M:%S", text, sizeof text);
    text_add(line, "{\"time\":\"%s.%03uZ\",\"unix_ms\":%" PRIu64, text, (unsigned)(unix_ms % 1000),
             unix_ms);
}

static void put_objects(struct text *line, const Quadhsm__AuditEvent *event)
{
    size_t used = 0;

    text_add(line, ",\"objects\":[");
    for (size_t i = 0; i < event->n_objects && i < OBJECTS_MAX; i++) {
        const Quadhsm__AuditObject *object = event->objects[i];
        size_t size =
            object->label.len + object->folder.len + object->name.len + object->traits.len;

        /* An escaped control character takes five bytes. */
        if (AUDIT_JSON_ROOM - line->length < 5 * size + 1024) {
            break;
        }
        text_add(line, "%s{\"class\":%" PRIu64, used++ > 0 ? "," : "", object->object_class);
        put_hex(line, "object", object->object);
        put_hex(line, "id", object->id);
        put_text(line, "label", (const char *)object->label.data, object->label.len);
        put_bytes(line, "folder", object->folder);
        put_bytes(line, "name", object->name);
        if (object->version > 0) {
            text_add(line, ",\"version\":%" PRIu64, object->version);
        }
        put_bytes(line, "traits", object->traits);
        text_add(line, "}");
    }
    text_add(line, "]");
}

static void put_use(struct text *line, const Quadhsm__AuditEvent *event)
{
    if (event->mechanism > 0) {
        text_add(line, ",\"mechanism\":%" PRIu64 ",\"count\":%" PRIu64, event->mechanism,
                 event->count > 0 ? event->count : 1);
    }
    if (event->since_unix_ms > 0) {
        text_add(line, ",\"since_unix_ms\":%" PRIu64, event->since_unix_ms);
    }
    if (event->digest.len > 0) {
        put_hex(line, "sha256", event->digest);
    }
    if (event->request.len > 0) {
        put_hex(line, "request", event->request);
    }
}

size_t audit_json_line(const Quadhsm__AuditEvent *event, const char *node,
                       char ret_line[AUDIT_JSON_ROOM])
{
    struct text line = text_begin(ret_line, AUDIT_JSON_ROOM, "");

    put_time(&line, event->unix_ms);
    if (event->number > 0) {
        text_add(&line, ",\"number\":%" PRIu64, event->number);
    }
    put_string(&line, "node", node);
    put_string(&line, "operation", event->operation);
    put_string(&line, "result",
               event->error == 0 ? "done" : err_message((enum qh_err)event->error));
    put_string(&line, "client", event->client);
    put_string(&line, "role", role_word(event->role, ""));
    put_string(&line, "user", event->user);
    put_string(&line, "partition", event->partition_name);
    put_string(&line, "details", event->details);
    put_bytes(&line, "sentence", event->sentence);
    put_string(&line, "officers", event->officers);
    put_bytes(&line, "reference", event->reference);
    put_bytes(&line, "caller", event->caller);
    if (event->credential.len > 0) {
        put_hex(&line, "credential", event->credential);
    }
    put_use(&line, event);
    if (event->n_objects > 0) {
        put_objects(&line, event);
    }
    text_add(&line, "}\n");
    QH_ASSERT(!line.cut); /* the limits above guarantee that the line fits */
    return line.length;
}
