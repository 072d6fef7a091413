/* The daemon's log: one line per event, on stderr. The level "error" means that an operator must
 * act. The client library has a log of its own (client/core/notice.h). */
#ifndef QH_BASE_LOG_H
#define QH_BASE_LOG_H

#include <stdbool.h>
#include <stddef.h>

#include "base/log_event.h"

enum log_level { LOG_LEVEL_ERROR, LOG_LEVEL_WARNING, LOG_LEVEL_INFO, LOG_LEVEL_DEBUG };

/* How a line on stderr looks:
 *   LOG_FORMAT_TEXT  2026-01-02T03:04:05.678Z info started: node=alpha
 *   LOG_FORMAT_JSON  {"time":"2026-01-02T03:04:05.678Z","level":"info","message":"started"}
 */
enum log_format { LOG_FORMAT_TEXT, LOG_FORMAT_JSON };

/* A function that gets the lines instead of stderr, for tests and the simulator; NULL restores
 * stderr. @line has no newline, timestamp or level, and is valid during the call. */
typedef void (*log_sink)(void *data, enum log_level level, const char *line);

/* Call these once at start, before any thread is created. At first, the level is INFO and the
 * format TEXT. */
void log_set_level(enum log_level level);
bool log_has_level(enum log_level level); /* Are lines of this level written? Thread: any. */
void log_set_format(enum log_format format);
void log_set_sink(log_sink sink, void *data);
/* Also pass each event to @watcher, which must return soon and must not log. Thread: any. */
typedef void (*log_watcher)(enum log_level level, const char *line);
void log_set_watcher(log_watcher watcher);
/* Pass each finished line to @writer, in place of log_journal_write_stderr(). NULL ends this.
 * Thread: any. */
typedef void (*log_writer)(int priority, const char *line, size_t size);
void log_set_writer(log_writer writer);
/* From now on events carry this node's name, and under systemd they reach the journal with their
 * fields (os/log_journal.h). */
void log_set_node(const char *name);

/* "what happened: reason key=value". A line is cut at 1,024 characters, not counting the timestamp
 * and level on stderr. Bytes that are not printable ASCII are written as \xNN, so that text from
 * outside cannot forge lines. These calls preserve errno. Thread: any. */
void log_line(enum log_level level, const char *format, ...) __attribute__((format(printf, 2, 3)));
#define log_error(...) log_line(LOG_LEVEL_ERROR, __VA_ARGS__)
#define log_warning(...) log_line(LOG_LEVEL_WARNING, __VA_ARGS__)
#define log_info(...) log_line(LOG_LEVEL_INFO, __VA_ARGS__)
#define log_debug(...) log_line(LOG_LEVEL_DEBUG, __VA_ARGS__)

/* Log an event that programs can recognize. In JSON, its name and @fields are members of their own.
 * The text must be complete without them. @fields: LOG_FIELDS(LOG_TEXT("peer", name), ...), or
 * NULL. */
void log_event(enum log_level level, enum log_event event, const struct log_field *fields,
               const char *format, ...) __attribute__((format(printf, 4, 5)));

#endif
