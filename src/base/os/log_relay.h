/* Writes the lines of a daemon's log on a thread of its own, because stderr may be a file on a
 * stalled disk, or a full pipe. A thread that logs waits for its line for at most
 * LOG_RELAY_WAIT_MS, and not at all while earlier lines are unwritten. Above LOG_RELAY_LINES_MAX
 * unwritten lines, new lines are dropped and counted.
 *
 * Thread: always the same one. All threads may log. */
#ifndef QH_BASE_OS_LOG_RELAY_H
#define QH_BASE_OS_LOG_RELAY_H

#define LOG_RELAY_WAIT_MS 200u
#define LOG_RELAY_LINES_MAX 1024u

/* If no thread can be started, lines are still written directly. */
void log_relay_begin(void);
void log_relay_drain(void); /* Wait up to two seconds for the unwritten lines. */

/* Log how many lines were dropped. This does nothing while a line is unwritten, so call it
 * repeatedly. log_relay_end() also lets all threads write their lines directly again. */
void log_relay_tell(void);
void log_relay_end(void);

#endif
