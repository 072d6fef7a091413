/* The log of the client library and the PKCS#11 module, which run in other people's programs. It
 * has failures, warnings and a trace. QUADHSM_LOG says where they go. The daemon's
 * log is base/log.h.
 *
 * No function waits for a reader or changes errno. Text is escaped, and cut at NOTICE_LENGTH_MAX
 * characters. Failures and warnings are limited. A line that is left out or lost
 * is counted, and the next line has the count. Never pass a secret, or data of the application.
 *
 * Thread: any. The log's lock is taken last. */
#ifndef QH_CLIENT_CORE_NOTICE_H
#define QH_CLIENT_CORE_NOTICE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/os/guest_log.h"

#define NOTICE_LENGTH_MAX 1024u

/* The log works only while it has users. The first one reads QUADHSM_LOG and connects to syslog,
 * and the last one disconnects. */
void notice_open(void);
void notice_close(void);

/* Write nothing unless QUADHSM_LOG is set. This is for our own commands, which print their errors.
 * Call it before notice_open(). */
void notice_only_on_request(void);
/* Leave out failures, whose details can have names of keys, unless a trace is wanted. This is for
 * the gateway, which logs them itself. Call it before notice_open(). */
void notice_without_failures(void);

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

/* Keeps a failing application from flooding the log. A line is left out if it repeats a recent one,
 * or if too many different lines came before it. Repetitions do not use up the allowance, so they
 * cannot hide another reason. Pure.
 *
 * Thread: the owner's lock. */
#define NOTICE_LIMIT_REPEAT_MS 60000u /* between two equal lines */
#define NOTICE_LIMIT_BURST 20u        /* different lines at once */
#define NOTICE_LIMIT_EVERY_MS 10000u  /* after a burst, between two different lines */
/* No more lines than these pass within NOTICE_LIMIT_REPEAT_MS. */
#define NOTICE_LIMIT_RECENT (NOTICE_LIMIT_BURST + NOTICE_LIMIT_REPEAT_MS / NOTICE_LIMIT_EVERY_MS)

/* A zeroed struct is ready. */
struct notice_limit {
    struct {
        uint64_t hash, until_ms;
    } recent[NOTICE_LIMIT_RECENT];
    unsigned oldest;  /* the index in @recent that the next line takes */
    uint64_t full_ms; /* when a whole burst is allowed again */
};

/* Returns true, and remembers @line, if it may be written at @now_ms of a monotonic clock. */
bool notice_limit_admit(struct notice_limit *limit, const char *line, uint64_t now_ms);

/* Reads the variable QUADHSM_LOG, which quadhsm.yaml(5) explains. Pure. */
#define NOTICE_WISH_WORDS "stderr, syslog, syslog=PATH, trace and off"

/* How much a destination gets. Each level includes those before it. */
enum notice_level { NOTICE_NOTHING, NOTICE_FAILURES, NOTICE_WARNINGS, NOTICE_TRACE };

struct notice_wish {
    enum notice_level syslog, standard_error;
    bool only_terminal;                       /* standard error counts only if it is a terminal */
    char path[GUEST_LOG_PATH_LENGTH_MAX + 1]; /* of syslog's socket; "": the system's */
    bool misspelt;                            /* the text has a word that is not known */
};

/* @text is a list of words with commas or blanks between them. NULL and "" give the default. */
void notice_wish_parse(const char *text, struct notice_wish *ret_wish);

#endif
