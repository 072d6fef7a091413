/* Writes the lines of a daemon's log on a thread of its own, because stderr may be a file on a
 * stalled disk, or a full pipe. A thread that logs waits for its line for at most
 * LOG_RELAY_WAIT_MS, and not at all while earlier lines are unwritten. Above LOG_RELAY_LINES_MAX
 * unwritten lines, new lines are dropped and counted.
 *
 * Thread: any. If the relay's thread cannot be started, lines are written directly. */
#ifndef QH_BASE_OS_LOG_RELAY_H
#define QH_BASE_OS_LOG_RELAY_H

#define LOG_RELAY_WAIT_MS 200u
#define LOG_RELAY_LINES_MAX 1024u

/* Only a full pipe or socket is noticed in advance; a stalled disk needs LOG_RELAY_ALWAYS. */
enum log_relay_when { LOG_RELAY_IF_FULL, LOG_RELAY_ALWAYS };

/* Once all lines are written, this also logs how many were dropped, so call it regularly. */
void log_relay_use(enum log_relay_when when);
void log_relay_drain(void); /* Wait up to two seconds for the unwritten lines. */

#endif
