/* The log of the client library and the PKCS#11 module, which run in other people's programs. It
 * has failures, warnings and a trace. QUADHSM_LOG says where they go (notice_wish.h). The daemon's
 * log is base/log.h.
 *
 * No function waits for a reader or changes errno. Text is escaped, and cut at NOTICE_LENGTH_MAX
 * characters. Failures and warnings are limited (notice_limit.h). A line that is left out or lost
 * is counted, and the next line has the count. Never pass a secret, or data of the application.
 *
 * Thread: any. The log's lock is taken last. */
#ifndef QH_CLIENT_CORE_NOTICE_H
#define QH_CLIENT_CORE_NOTICE_H

#include <stdatomic.h>
#include <stdbool.h>

#define NOTICE_LENGTH_MAX 1024u

/* The log works only while it has users. The first one reads QUADHSM_LOG and connects to syslog,
 * and the last one disconnects. */
void notice_open(void);
void notice_close(void);

/* Write nothing unless QUADHSM_LOG is set. This is for our own commands, which print their errors.
 * Call it before notice_open(). */
void notice_only_on_request(void);

/* A call of the application has failed. */
void notice_failure(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* No call has failed, but an operator should act. By default this does not disturb a terminal. */
void notice_warning(const char *format, ...) __attribute__((format(printf, 1, 2)));

extern atomic_bool notice_trace_wanted;

static inline bool notice_traces(void)
{
    return __builtin_expect(atomic_load_explicit(&notice_trace_wanted, memory_order_relaxed), 0);
}

/* Call this only if notice_traces(), so that the arguments cost nothing without a trace. */
void notice_trace(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
