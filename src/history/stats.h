/* Computes the rates and latencies of a trace over time, and the pauses in which no call succeeded.
 * Thread: one. */
#ifndef QH_HISTORY_STATS_H
#define QH_HISTORY_STATS_H

#include "history/goals.h"
#include "history/trace.h"

#define STATS_BINS 240u /* parts of the time line */

enum stats_group { STATS_CHANGES, STATS_READS, STATS_USES, STATS_GROUPS };

struct stats_series {
    uint32_t done[STATS_BINS], failed[STATS_BINS];
    uint32_t count; /* of successful calls */
    uint64_t failures;
};

/* A time in which no call of a client succeeded. */
struct stats_pause {
    uint64_t start_us, length_us;
};

struct stats_client {
    uint16_t file;
    uint32_t calls, failures; /* the answer "no such key" is not a failure */
    uint64_t median_us, p99_us, longest_us;
    struct stats_pause pause; /* the longest pause */
    uint64_t *took_us;        /* durations of all calls, sorted, and capped at UINT32_MAX */
    uint64_t *ends;           /* end times of the successful calls, sorted */
    uint32_t end_count;
};

struct stats {
    uint64_t start_us, end_us; /* of the first and the last call; equal if there are no calls */
    struct stats_series series[STATS_GROUPS];
    uint64_t longest_us[STATS_BINS]; /* duration of the slowest call that ended in each bin */
    struct stats_client *clients;    /* by client; each has made a call */
    uint32_t client_count;
};

/* Errors: QH_ENOMEM. Owns: stats_close(). */
QH_RESULT stats_open(const struct trace *trace, struct stats *ret_stats);
void stats_close(struct stats *stats);

/* The answers "no such key" and "wrong PIN" are not failures. */
bool stats_has_failed(const struct trace_call *call);

/* Computes how long each application of a trace had to wait for signatures and for changes. An
 * application is one history file, whatever the number of its processes and threads. quadhsm-chaos
 * names the file after the client in its plan. Thread: one. */
#define PAUSES_NAME_ROOM 256u /* NAME_MAX is 255 */

/* An application's calls of one group. */
struct pauses_calls {
    uint64_t *ends; /* end times of the successful calls, sorted */
    uint32_t count;
    uint32_t failures;        /* the answer "no such key" is not a failure */
    uint64_t from_us, to_us;  /* the start of the first call, and the end of the last call */
    uint64_t slowest_us;      /* duration of the slowest call */
    struct stats_pause pause; /* the longest time without a successful call */
};

struct pauses_application {
    char name[PAUSES_NAME_ROOM]; /* of the file, without its folder and without ".jsonl" */
    struct pauses_calls groups[STATS_GROUPS];
};

/* A goal that an application has missed. */
struct pauses_miss {
    const char *application;
    const char *option, *what; /* from GOAL_TABLE */
    uint64_t value;
    unsigned max;
};

struct pauses {
    struct pauses_application *list; /* by file */
    unsigned count;
    struct pauses_miss *misses; /* found by pauses_check_goals() */
    uint32_t miss_count;
};

/* Errors: QH_ENOMEM. Owns: pauses_close(). */
QH_RESULT pauses_open(const struct trace *trace, struct pauses *ret_pauses);
void pauses_close(struct pauses *pauses);

/* Compare each application with the goals that are set. Errors: QH_ENOMEM. */
QH_RESULT pauses_check_goals(struct pauses *pauses, const struct goal goals[GOAL_KINDS]);

/* Find the application with the longest pause of @group that overlaps the time from @from_us to
 * @to_us. Returns NULL if no application made such calls at that time. */
const struct pauses_application *pauses_find_longest(const struct pauses *pauses,
                                                     enum stats_group group, uint64_t from_us,
                                                     uint64_t to_us, struct stats_pause *ret_pause);

/* Count the failed calls of @group in all applications. */
uint64_t pauses_count_failures(const struct pauses *pauses, enum stats_group group);

#endif
