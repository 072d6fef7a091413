/* Writes log lines for the operator, each with a timestamp, escaped, and in one system call. */
#include "base/log.h"

#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/escape.h"
#include "base/limits.h"
#include "base/os/log_journal.h"
#include "base/text.h"

/* Characters of a line, without its stamp and newline. */
#define LOG_LINE_LENGTH_MAX 1024u
/* "2026-01-02T03:04:05.678Z" fits, for any numbers in struct tm. */
#define LOG_TIME_ROOM 96u
/* The overhead of a format beyond the line and its time. JSON puts a \ before each " and each \. */
#define LOG_FORMAT_ROOM 64u
/* The maximum length of a field's text, and the room that the field needs in JSON with its name. */
#define LOG_VALUE_LENGTH_MAX 255u
#define LOG_FIELD_ROOM (2 * LOG_VALUE_LENGTH_MAX + 64u)
/* The node's name comes before the fields of an event. */
#define LOG_EVENT_FIELDS_MAX (LOG_FIELDS_MAX + 1)
#define LOG_OUTPUT_ROOM                                          \
    (LOG_TIME_ROOM + 2 * LOG_LINE_LENGTH_MAX + LOG_FORMAT_ROOM + \
     (LOG_EVENT_FIELDS_MAX + 1) * LOG_FIELD_ROOM)

static enum log_level log_level_max = LOG_LEVEL_INFO;
static enum log_format log_format_current = LOG_FORMAT_TEXT;
static log_sink log_sink_current;
static _Atomic(log_watcher) log_watcher_current;
static _Atomic(log_writer) log_writer_current;
static void *log_sink_data;
static char log_node[NODE_NAME_LENGTH_MAX + 1];

/* An event as it is written: its texts are escaped. */
struct event {
    const char *name;
    struct log_field fields[LOG_EVENT_FIELDS_MAX + 1]; /* ends with name NULL */
    char texts[LOG_EVENT_FIELDS_MAX][LOG_VALUE_LENGTH_MAX + 1];
};

void log_set_level(enum log_level level)
{
    log_level_max = level;
}

bool log_has_level(enum log_level level)
{
    return level <= log_level_max;
}

void log_set_format(enum log_format format)
{
    log_format_current = format;
}

void log_set_watcher(log_watcher watcher)
{
    atomic_store(&log_watcher_current, watcher);
}

void log_set_writer(log_writer writer)
{
    atomic_store(&log_writer_current, writer);
}

void log_set_sink(log_sink sink, void *data)
{
    log_sink_current = sink;
    log_sink_data = data;
}

void log_set_node(const char *name)
{
    (void)snprintf(log_node, sizeof log_node, "%s", name);
    (void)log_journal_open(LOG_JOURNAL_SOCKET);
}

static const struct {
    const char *word;
    int priority; /* the severity of syslog, RFC 5424 */
} levels[] = {[LOG_LEVEL_ERROR] = {"error", 3},
              [LOG_LEVEL_WARNING] = {"warning", 4},
              [LOG_LEVEL_INFO] = {"info", 6},
              [LOG_LEVEL_DEBUG] = {"debug", 7}};

/* Use wall time in UTC, because an operator compares the logs of several nodes. */
static void format_time(char ret_time[LOG_TIME_ROOM])
{
    uint64_t now_ms = clock_unix_ms();

    (void)text_time(now_ms / 1000u, "%Y-%m-%dT%H:%M:%S", ret_time, LOG_TIME_ROOM);
    (void)text_append(ret_time, LOG_TIME_ROOM, ".%03uZ", (unsigned)(now_ms % 1000u));
}

/* Write @line, which is printable ASCII, as the inside of a JSON string. Returns its length. */
static size_t quote_line(const char *line, char *ret_quoted)
{
    size_t length = 0;

    for (; *line != '\0'; line++) {
        if (*line == '"' || *line == '\\') {
            ret_quoted[length++] = '\\';
        }
        ret_quoted[length++] = *line;
    }
    return length;
}

/* Append the JSON members of an event. Returns their length. */
static size_t format_event(const struct event *event, char *ret_output)
{
    size_t length = (size_t)snprintf(ret_output, LOG_FIELD_ROOM, ",\"event\":\"%s\"", event->name);

    for (const struct log_field *field = event->fields; field->name != NULL; field++) {
        char *at = ret_output + length;

        if (field->text == NULL) {
            length +=
                (size_t)snprintf(at, LOG_FIELD_ROOM, ",\"%s\":%lld", field->name, field->number);
            continue;
        }
        length += (size_t)snprintf(at, LOG_FIELD_ROOM, ",\"%s\":\"", field->name);
        length += quote_line(field->text, ret_output + length);
        ret_output[length++] = '"';
    }
    return length;
}

/* @event may be NULL. Returns the size, with the newline. */
static size_t format_output(enum log_level level, const char *line, const struct event *event,
                            char ret_output[LOG_OUTPUT_ROOM])
{
    char time[LOG_TIME_ROOM];
    size_t size;

    format_time(time);
    if (log_format_current == LOG_FORMAT_TEXT) {
        return (size_t)snprintf(ret_output, LOG_OUTPUT_ROOM, "%s %s %s\n", time, levels[level].word,
                                line);
    }
    size = (size_t)snprintf(ret_output, LOG_OUTPUT_ROOM,
                            "{\"time\":\"%s\",\"level\":\"%s\",\"message\":\"", time,
                            levels[level].word);
    size += quote_line(line, ret_output + size);
    ret_output[size++] = '"';
    if (event != NULL) {
        size += format_event(event, ret_output + size);
    }
    memcpy(ret_output + size, "}\n", 2);
    return size + 2;
}

/* @event may be NULL. */
__attribute__((format(printf, 3, 0))) static void
log_va(enum log_level level, const struct event *event, const char *format, va_list args)
{
    char text[LOG_LINE_LENGTH_MAX + 1];
    char line[LOG_LINE_LENGTH_MAX + 1];
    char output[LOG_OUTPUT_ROOM];
    log_watcher watcher = event != NULL ? atomic_load(&log_watcher_current) : NULL;
    int errnum = errno;
    size_t size;

    if (level > log_level_max) {
        return;
    }
    if (vsnprintf(text, sizeof text, format, args) < 0) {
        text[0] = '\0';
    }
    escape_line(text, LOG_LINE_LENGTH_MAX, line);
    if (watcher != NULL) {
        watcher(level, line);
    }
    if (log_sink_current != NULL) {
        log_sink_current(log_sink_data, level, line);
    } else {
        size = format_output(level, line, event, output);
        if (event == NULL || !log_journal_send(levels[level].priority, output, size - 1,
                                               event->name, event->fields)) {
            log_writer writer = atomic_load(&log_writer_current);

            (writer != NULL ? writer : log_journal_write_stderr)(levels[level].priority, output,
                                                                 size);
        }
    }
    errno = errnum;
}

/* ---- events ---- */

static void add_field(struct event *event, unsigned at, const struct log_field *field)
{
    event->fields[at] = *field;
    if (field->text != NULL) {
        escape_line(field->text, LOG_VALUE_LENGTH_MAX, event->texts[at]);
        event->fields[at].text = event->texts[at];
    }
}

void log_event(enum log_level level, enum log_event event, const struct log_field *fields,
               const char *format, ...)
{
    static const char *const names[] = {
#define LOG_EVENT_NAME(name, text) [name] = (text),
        LOG_EVENT_TABLE(LOG_EVENT_NAME)
#undef LOG_EVENT_NAME
    };
    const struct log_field node = LOG_TEXT("node", log_node);
    struct event written = {.name = names[event]};
    unsigned count = 0;
    va_list args;

    if (log_node[0] != '\0') {
        add_field(&written, count++, &node);
    }
    for (; fields != NULL && fields->name != NULL; fields++) {
        QH_ASSERT(count < LOG_EVENT_FIELDS_MAX);
        add_field(&written, count++, fields);
    }
    va_start(args, format);
    log_va(level, &written, format, args);
    va_end(args);
}

void log_line(enum log_level level, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    log_va(level, NULL, format, args);
    va_end(args);
}
