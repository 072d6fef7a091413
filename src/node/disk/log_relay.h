/* Writes the lines of the daemon's log on a thread of its own while the disk is stalled, because
 * stderr may be a file on that disk. A thread that logs waits for its line for at most
 * LOG_RELAY_WAIT_MS, and not at all while earlier lines are unwritten. Above LOG_RELAY_LINES_MAX
 * unwritten lines, new lines are dropped and counted.
 *
 * Thread: always the same one. All threads may log. */
#ifndef QH_NODE_DISK_LOG_RELAY_H
#define QH_NODE_DISK_LOG_RELAY_H

#define LOG_RELAY_WAIT_MS 200u
#define LOG_RELAY_LINES_MAX 1024u

/* If no thread can be started, lines are still written directly. */
void log_relay_begin(void);

/* Let all threads write their lines directly again, and log how many lines were dropped. This does
 * nothing while a line is unwritten, so call it repeatedly. */
void log_relay_end(void);

#endif
