/* The kinds of faults. See fault.h. */
#include "chaos/fault.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/duration.h"
#include "base/number.h"
#include "base/os/fd.h"
#include "base/text.h"

#define DELAY_MAX_MS 60000
#define RATE_MAX_KBIT 1000000
#define SHIFT_MAX_S 315360000 /* ten years */
/* Up to these limits, a delay or loss changes little between regions and causes no election. */
#define DELAY_MILD_MS 20
#define LOSS_MILD_PERCENT 5
#define RATE_MILD_KBIT 10000 /* and from this rate on */
#define PACKET_SIZE_MAX 65535
#define FADE_PARTS 3u /* a fading line fails after the first part of its time */
#define OVERLOAD_PERIOD_MS 300u

#define NAME(kind, name, ...) name,
#define ROW(kind, name, duration_s, unit, amount, summary) \
    {summary, duration_s, FAULT_UNIT_##unit, amount},

static const char *const names[FAULT_KINDS + 1] = {FAULT_TABLE(NAME)};

const char *const fault_directions[] = {"both", "in", "out", NULL};

static const struct {
    const char *summary;
    uint32_t duration_s;
    enum fault_unit unit;
    int64_t amount;
} kinds[FAULT_KINDS] = {FAULT_TABLE(ROW)};

struct fault fault_default(enum fault_kind kind)
{
    QH_ASSERT(kind < FAULT_KINDS);
    return (struct fault){.kind = kind,
                          .duration_s = kinds[kind].duration_s,
                          .amount = kinds[kind].amount,
                          .pause_s = 5};
}

const char *fault_name(enum fault_kind kind)
{
    QH_ASSERT(kind < FAULT_KINDS);
    return names[kind];
}

const char *const *fault_names(void)
{
    return names;
}

const char *fault_summary(enum fault_kind kind)
{
    QH_ASSERT(kind < FAULT_KINDS);
    return kinds[kind].summary;
}

bool fault_find(const char *const *list, const char *name, unsigned *ret_index)
{
    for (unsigned i = 0; list[i] != NULL; i++) {
        if (strcmp(list[i], name) == 0) {
            *ret_index = i;
            return true;
        }
    }
    return false;
}

/* ---- amounts ---- */

/* Parse digits followed by @unit, and multiply the number by @factor. */
static bool read_number(const char *text, const char *unit, int64_t factor, int64_t max,
                        int64_t *ret_number)
{
    struct bytes rest = text_bytes(text);
    uint64_t number;

    if (!number_take(&rest, (uint64_t)(max / factor), &number) || number == 0 ||
        !text_equals(rest, unit)) {
        return false;
    }
    *ret_number = (int64_t)number * factor;
    return true;
}

static bool read_shift(const char *text, int64_t *ret_seconds)
{
    bool behind = text[0] == '-';
    uint32_t seconds;

    if (!duration_parse(text + (behind ? 1 : 0), &seconds) || seconds < 1 ||
        seconds > SHIFT_MAX_S) {
        return false;
    }
    *ret_seconds = behind ? -(int64_t)seconds : (int64_t)seconds;
    return true;
}

bool fault_read_amount(enum fault_kind kind, const char *text, int64_t *ret_amount)
{
    QH_ASSERT(kind < FAULT_KINDS);
    switch (kinds[kind].unit) {
    case FAULT_UNIT_MS:
        return read_number(text, "ms", 1, DELAY_MAX_MS, ret_amount) ||
               read_number(text, "s", 1000, DELAY_MAX_MS, ret_amount);
    case FAULT_UNIT_PERCENT:
        return read_number(text, "%", 1, 100, ret_amount);
    case FAULT_UNIT_S:
        return read_shift(text, ret_amount);
    case FAULT_UNIT_KBIT:
        return read_number(text, "kbit", 1, RATE_MAX_KBIT, ret_amount) ||
               read_number(text, "Mbit", 1000, RATE_MAX_KBIT, ret_amount);
    case FAULT_UNIT_BYTES:
        return read_number(text, "", 1, PACKET_SIZE_MAX, ret_amount);
    case FAULT_UNIT_NONE:
    default:
        return false;
    }
}

const char *fault_amount_help(enum fault_kind kind)
{
    static const char *const helps[] = {
        [FAULT_UNIT_NONE] = "",
        [FAULT_UNIT_MS] = "1ms to 60s",
        [FAULT_UNIT_PERCENT] = "1% to 100%",
        [FAULT_UNIT_S] = "1h to be ahead, or -1h to be behind",
        [FAULT_UNIT_KBIT] = "1kbit to 1000Mbit",
        [FAULT_UNIT_BYTES] = "1 to 65535, the bytes of the largest packet that passes",
    };

    QH_ASSERT(kind < FAULT_KINDS);
    return helps[kinds[kind].unit];
}

bool fault_is_network(enum fault_kind kind)
{
    return kind == FAULT_CUT || kind == FAULT_CUT_LINK || kind == FAULT_DELAY ||
           kind == FAULT_LOSS || kind == FAULT_BANDWIDTH || kind == FAULT_FORGET ||
           kind == FAULT_FADE || kind == FAULT_FLAP || kind == FAULT_NARROW;
}

bool fault_holds_packets(enum fault_kind kind)
{
    return kind == FAULT_DELAY || kind == FAULT_BANDWIDTH || kind == FAULT_NARROW;
}

bool fault_is_dns(enum fault_kind kind)
{
    return kind == FAULT_DNS_HANG || kind == FAULT_DNS_FAIL;
}

bool fault_loses_changes(enum fault_kind kind)
{
    return kind == FAULT_RECOVER || kind == FAULT_RESTORE;
}

static bool limits_disk(enum fault_kind kind)
{
    return kind == FAULT_SLOW_DISK || kind == FAULT_HUNG_DISK;
}

static bool suspends_process(enum fault_kind kind)
{
    return kind == FAULT_FREEZE || kind == FAULT_PAUSE || kind == FAULT_OVERLOAD;
}

bool fault_excludes(enum fault_kind one, enum fault_kind other)
{
    return one == other || (limits_disk(one) && limits_disk(other)) ||
           (suspends_process(one) && suspends_process(other)) ||
           (fault_is_dns(one) && fault_is_dns(other)) ||
           (fault_holds_packets(one) && fault_holds_packets(other));
}

/* A node without DNS keeps its connections and the last addresses of its peers. */
bool fault_takes_nodes(const struct fault *fault)
{
    return !(fault->kind == FAULT_TRANSFER || fault_is_dns(fault->kind) ||
             (fault->kind == FAULT_DELAY && fault->amount <= DELAY_MILD_MS) ||
             (fault->kind == FAULT_LOSS && fault->amount <= LOSS_MILD_PERCENT) ||
             (fault->kind == FAULT_BANDWIDTH && fault->amount >= RATE_MILD_KBIT));
}

bool fault_stops_service(const struct fault *fault)
{
    return fault_takes_nodes(fault) && fault->kind != FAULT_FULL_DISK &&
           (!fault_is_network(fault->kind) || fault->clients);
}

/* Each period begins with @first_ms of the first phase. */
static struct fault_phase alternate(uint64_t first_ms, uint64_t period_ms, uint64_t elapsed_ms)
{
    uint64_t within_ms = elapsed_ms % number_max(period_ms, 1);
    bool second = within_ms >= first_ms;

    return (struct fault_phase){second, elapsed_ms - within_ms + (second ? period_ms : first_ms)};
}

struct fault_phase fault_phase_at(const struct fault *fault, uint64_t elapsed_ms)
{
    uint64_t amount = (uint64_t)fault->amount;

    if (fault->kind == FAULT_FADE) {
        return alternate(1000u * (uint64_t)fault->duration_s / FADE_PARTS, UINT64_MAX, elapsed_ms);
    }
    if (fault->kind == FAULT_FLAP) {
        return alternate(amount, amount + amount / 2, elapsed_ms);
    }
    if (fault->kind == FAULT_OVERLOAD) {
        return alternate(OVERLOAD_PERIOD_MS * amount / 100, OVERLOAD_PERIOD_MS, elapsed_ms);
    }
    return (struct fault_phase){false, UINT64_MAX};
}

/* Each line is written with one write(), so that the lines of several programs do not mix. */
void fault_log(const char *path, enum fault_kind kind, const char *target, const char *to,
               uint64_t begin_ms)
{
    uint64_t end_ms = clock_unix_ms();
    char line[512];
    int size = snprintf(line, sizeof(line),
                        "{\"time\":%" PRIu64 ".%03u,\"end\":%" PRIu64
                        ".%03u,\"fault\":\"%s\",\"target\":\"%s%s%s\"}\n",
                        begin_ms / 1000, (unsigned)(begin_ms % 1000), end_ms / 1000,
                        (unsigned)(end_ms % 1000), fault_name(kind), target,
                        to[0] != '\0' ? "\",\"to\":\"" : "", to);
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);

    if (fd < 0 || write(fd, line, (size_t)size) != size) {
        (void)fprintf(stderr, "%s: %s: this line is missing there: %s", path, strerror(errno),
                      line);
    }
    fd_close(&fd);
}
