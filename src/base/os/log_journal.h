/* Events in systemd's journal, with their fields: `journalctl QUADHSM_EVENT=leader-changed`.
 *
 * This speaks the journal's native protocol, which is documented and stable
 * (https://systemd.io/JOURNAL_NATIVE_PROTOCOL/). libsystemd would do the same, but it would bring
 * its own dependencies into a process that holds keys, for one datagram.
 *
 * Other lines stay on stderr. The journal knows the service of such a line even if the process ends
 * right after it, as it does when a node cannot start. */
#ifndef QH_BASE_OS_LOG_JOURNAL_H
#define QH_BASE_OS_LOG_JOURNAL_H

#include <stdbool.h>
#include <stddef.h>

#include "base/log_event.h"

#define LOG_JOURNAL_SOCKET "/run/systemd/journal/socket"

/* Use the journal from now on if stderr is connected to it, according to $JOURNAL_STREAM. Returns
 * whether it is. Call this once, before any thread is created. */
bool log_journal_open(const char *socket_path);
bool log_journal_is_open(void);

/* @priority: one of syslog(3). @message and the texts of @fields are printable ASCII. Returns false
 * if the journal cannot take the event now, because this function never blocks. Thread: any. */
bool log_journal_send(int priority, const char *message, size_t length, const char *event,
                      const struct log_field *fields);

/* Write a line to stderr in one system call, so that the lines of several threads do not mix. The
 * journal also gets its priority. A failure is ignored, because there is nowhere to report it. */
void log_journal_write_stderr(int priority, const char *line, size_t size);

#endif
