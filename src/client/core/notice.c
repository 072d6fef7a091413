/* Formats the client's log lines, and passes them to syslog, standard error and the application. */
#include "client/core/notice.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/escape.h"
#include "base/os/fork.h"
#include "base/os/system.h"
#include "base/os/thread.h"
#include "client/quadhsm.h"

#define STAMP_ROOM 48u
#define COUNT_ROOM 64u
_Static_assert(STAMP_ROOM + NOTICE_LENGTH_MAX + COUNT_ROOM <= GUEST_LOG_LENGTH_MAX, "a line fits");

enum destination { TO_SYSLOG, TO_STDERR, TO_CALLBACK, DESTINATIONS };

_Static_assert((int)NOTICE_FAILURES == (int)QUADHSM_LOG_ERROR &&
                   (int)NOTICE_WARNINGS == (int)QUADHSM_LOG_WARNING &&
                   (int)NOTICE_TRACE == (int)QUADHSM_LOG_TRACE,
               "the levels are the same");

struct callback {
    quadhsm_log_callback function;
    enum notice_level level; /* NOTICE_NOTHING without a function */
    void *data;
    struct notice_limit limit; /* its own, so that it takes no lines from the system's log */
};

atomic_bool notice_trace_wanted;

/* A child of fork() can use every state that another thread may leave, so fork() does not take the
 * lock. */
static struct {
    struct mutex lock;
    unsigned users;
    bool only_on_request, without_failures;
    struct notice_wish wish;
    struct guest_log syslog;
    struct notice_limit limit;
    unsigned long long missed[DESTINATIONS]; /* lines since the last one that was written */
    /* A new callback is prepared in the other element, so that a child of fork() never finds one
     * callback's function with another one's data. */
    struct callback callbacks[2];
    atomic_uint callback_index;
} notices;

static struct thread_once fork_once;

static void after_fork_in_child(void)
{
    mutex_init(&notices.lock);
    memset(notices.missed, 0, sizeof notices.missed);
}

static void setup(void)
{
    static const struct fork_hooks hooks = {.child = after_fork_in_child};

    (void)fork_add_hooks(&hooks); /* this fails only without memory */
}

static void lock(void)
{
    thread_once(&fork_once, setup);
    mutex_lock(&notices.lock);
}

/* The caller holds the lock. */
static struct callback *current_callback(void)
{
    return &notices.callbacks[atomic_load(&notices.callback_index)];
}

/* The caller holds the lock. */
static void update_trace_wanted(void)
{
    atomic_store(&notice_trace_wanted, notices.wish.syslog == NOTICE_TRACE ||
                                           notices.wish.standard_error == NOTICE_TRACE ||
                                           current_callback()->level >= NOTICE_TRACE);
}

/* ---- users ---- */

/* Callbacks run under the lock, so the previous one has ended when this returns. */
void quadhsm_set_log_callback(quadhsm_log_callback callback, enum quadhsm_log_level level,
                              void *data)
{
    unsigned next;

    if (system_has_killed_threads()) {
        return; /* one of them may hold the lock */
    }
    lock();
    next = 1u - atomic_load(&notices.callback_index);
    notices.callbacks[next] = (struct callback){
        .function = callback,
        .level = callback != NULL ? (enum notice_level)level : NOTICE_NOTHING,
        .data = data,
    };
    atomic_store(&notices.callback_index, next);
    notices.missed[TO_CALLBACK] = 0;
    update_trace_wanted();
    mutex_unlock(&notices.lock);
}

void notice_only_on_request(void)
{
    notices.only_on_request = true;
}

void notice_without_failures(void)
{
    notices.without_failures = true;
}

/* The caller holds the lock. */
static void start(void)
{
    const char *text = system_variable("QUADHSM_LOG");
    struct notice_wish *wish = &notices.wish;

    notice_wish_parse(notices.only_on_request && (text == NULL || text[0] == '\0') ? "off" : text,
                      wish);
    if (wish->syslog != NOTICE_NOTHING) {
        guest_log_open(&notices.syslog, wish->path);
    }
    update_trace_wanted();
}

void notice_open(void)
{
    int errnum = errno;
    bool misspelt = false;

    lock();
    if (notices.users++ == 0) {
        start();
        misspelt = notices.wish.misspelt;
    }
    mutex_unlock(&notices.lock);
    if (misspelt) {
        notice_warning("QUADHSM_LOG has an unknown word; use " NOTICE_WISH_WORDS
                       ", with commas between them");
    }
    errno = errnum;
}

void notice_close(void)
{
    int errnum = errno;

    lock();
    if (notices.users > 0 && --notices.users == 0) {
        notices.wish = (struct notice_wish){.syslog = NOTICE_NOTHING};
        update_trace_wanted();
        guest_log_close(&notices.syslog);
    }
    mutex_unlock(&notices.lock);
    errno = errnum;
}

/* ---- lines ---- */

/* The time of day in UTC, the process and the thread. gmtime_r() would take a lock of the C library
 * that a child of fork() may never get. */
static void format_stamp(char ret_stamp[STAMP_ROOM])
{
    unsigned ms = (unsigned)(clock_unix_ms() % 86400000u);

    (void)snprintf(ret_stamp, STAMP_ROOM, "%02u:%02u:%02u.%03uZ %d/%d ", ms / 3600000u,
                   ms / 60000u % 60u, ms / 1000u % 60u, ms % 1000u, (int)fork_process_id(),
                   (int)guest_log_thread_id());
}

static enum guest_log_severity severity_of(enum notice_level level)
{
    return level == NOTICE_FAILURES   ? GUEST_LOG_ERROR
           : level == NOTICE_WARNINGS ? GUEST_LOG_WARNING
                                      : GUEST_LOG_DEBUG;
}

/* The application's code must not be cancelled while it holds our lock, also if the line reports a
 * call that has already given its thread back. */
static void call_back(enum notice_level level, const char *line)
{
    const struct callback *callback = current_callback();
    struct thread_state state = thread_borrow();

    callback->function(callback->data, (enum quadhsm_log_level)level, line);
    thread_give_back(state);
}

/* Returns false if the line is lost. */
static bool send_to(enum destination to, enum notice_level level, const char *line)
{
    if (to == TO_CALLBACK) {
        call_back(level, line);
        return true;
    }
    return to == TO_SYSLOG ? guest_log_send(&notices.syslog, severity_of(level), line)
                           : guest_log_write_stderr(line);
}

static bool admits(struct notice_limit *limit, enum notice_level level, const char *line)
{
    return level == NOTICE_TRACE || notice_limit_admit(limit, line, clock_monotonic_ms());
}

/* The caller holds the lock, so that no other thread of ours takes the room that standard error has
 * offered. */
static void deliver(enum destination to, enum notice_level level, const char *line, bool admitted)
{
    char whole[GUEST_LOG_LENGTH_MAX + 1];
    char stamp[STAMP_ROOM] = "";
    char count[COUNT_ROOM] = "";
    bool written = false;

    if (admitted) {
        if (level == NOTICE_TRACE && to != TO_CALLBACK) {
            format_stamp(stamp);
        }
        if (notices.missed[to] > 0) {
            (void)snprintf(count, sizeof count, " (earlier lines left out: %llu)",
                           notices.missed[to]);
        }
        (void)snprintf(whole, sizeof whole, "%s%s%s", stamp, line, count);
        written = send_to(to, level, whole);
    }
    notices.missed[to] = written ? 0 : notices.missed[to] + 1;
}

static void write_line(enum notice_level level, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0)));

static void write_line(enum notice_level level, const char *format, va_list arguments)
{
    const struct notice_wish *wish = &notices.wish;
    char text[NOTICE_LENGTH_MAX + 1] = "";
    char line[NOTICE_LENGTH_MAX + 1];
    int errnum = errno;
    bool to_syslog, to_stderr, admitted;

    (void)vsnprintf(text, sizeof text, format, arguments);
    escape_line(text, NOTICE_LENGTH_MAX, line);
    lock();
    to_syslog = level <= wish->syslog;
    to_stderr =
        level <= wish->standard_error && (!wish->only_terminal || guest_log_stderr_is_terminal());
    admitted = (to_syslog || to_stderr) && admits(&notices.limit, level, line);
    if (to_syslog) {
        deliver(TO_SYSLOG, level, line, admitted);
    }
    if (to_stderr) {
        deliver(TO_STDERR, level, line, admitted);
    }
    if (level <= current_callback()->level) {
        deliver(TO_CALLBACK, level, line, admits(&current_callback()->limit, level, line));
    }
    mutex_unlock(&notices.lock);
    errno = errnum;
}

void notice_failure(const char *format, ...)
{
    va_list arguments;

    if (notices.without_failures && !notice_traces()) {
        return;
    }
    va_start(arguments, format);
    write_line(NOTICE_FAILURES, format, arguments);
    va_end(arguments);
}

void notice_warning(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    write_line(NOTICE_WARNINGS, format, arguments);
    va_end(arguments);
}

void notice_trace(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    write_line(NOTICE_TRACE, format, arguments);
    va_end(arguments);
}

/* ---- the limit ---- */

/* FNV-1a. A collision only leaves out a line. */
static uint64_t hash_of(const char *line)
{
    uint64_t hash = 0xcbf29ce484222325u;

    for (; *line != '\0'; line++) {
        hash = (hash ^ (unsigned char)*line) * 0x100000001b3u;
    }
    return hash;
}

bool notice_limit_admit(struct notice_limit *limit, const char *line, uint64_t now_ms)
{
    uint64_t full_ms = (limit->full_ms > now_ms ? limit->full_ms : now_ms) + NOTICE_LIMIT_EVERY_MS;
    uint64_t hash = hash_of(line);

    for (unsigned i = 0; i < NOTICE_LIMIT_RECENT; i++) {
        if (limit->recent[i].hash == hash && now_ms < limit->recent[i].until_ms) {
            return false;
        }
    }
    if (full_ms - now_ms > NOTICE_LIMIT_BURST * NOTICE_LIMIT_EVERY_MS) {
        return false;
    }
    limit->full_ms = full_ms;
    limit->recent[limit->oldest].hash = hash;
    limit->recent[limit->oldest].until_ms = now_ms + NOTICE_LIMIT_REPEAT_MS;
    limit->oldest = (limit->oldest + 1u) % NOTICE_LIMIT_RECENT;
    return true;
}

/* ---- the variable ---- */

#define SEPARATORS ", "
#define PATH_PREFIX "syslog="

struct words {
    bool syslog, standard_error, trace, off;
};

static bool is(const char *word, size_t length, const char *name)
{
    return length == strlen(name) && strncmp(word, name, length) == 0;
}

/* The path must be absolute, because the program may change its directory. */
static bool take_path(const char *word, size_t length, struct notice_wish *wish)
{
    size_t prefix = strlen(PATH_PREFIX);

    if (length <= prefix || strncmp(word, PATH_PREFIX, prefix) != 0 || word[prefix] != '/' ||
        length - prefix > GUEST_LOG_PATH_LENGTH_MAX) {
        return false;
    }
    memcpy(wish->path, word + prefix, length - prefix);
    wish->path[length - prefix] = '\0';
    return true;
}

static void take_word(const char *word, size_t length, struct words *words,
                      struct notice_wish *wish)
{
    if (is(word, length, "syslog") || take_path(word, length, wish)) {
        words->syslog = true;
    } else if (is(word, length, "stderr")) {
        words->standard_error = true;
    } else if (is(word, length, "trace") || is(word, length, "debug")) {
        words->trace = true;
    } else if (is(word, length, "off")) {
        words->off = true;
    } else {
        wish->misspelt = true;
        words->standard_error = true;
    }
}

void notice_wish_parse(const char *text, struct notice_wish *ret_wish)
{
    struct notice_wish wish = {.syslog = NOTICE_NOTHING};
    struct words words = {.off = false};
    enum notice_level level;

    while (text != NULL && *(text += strspn(text, SEPARATORS)) != '\0') {
        size_t length = strcspn(text, SEPARATORS);

        take_word(text, length, &words, &wish);
        text += length;
    }
    level = words.off ? NOTICE_NOTHING : words.trace ? NOTICE_TRACE : NOTICE_WARNINGS;
    if (words.syslog || words.standard_error) {
        wish.syslog = words.syslog ? level : NOTICE_NOTHING;
        wish.standard_error = words.standard_error ? level : NOTICE_NOTHING;
    } else if (!words.off) {
        wish.syslog = NOTICE_WARNINGS;
        wish.standard_error = words.trace ? NOTICE_TRACE : NOTICE_FAILURES;
        wish.only_terminal = !words.trace;
    }
    *ret_wish = wish;
}
