/* Declares the types and functions that the files of the drill share. */
#ifndef QH_TESTS_DRILL_DRILL_H
#define QH_TESTS_DRILL_DRILL_H

#include <stdbool.h>
#include <stdint.h>

#include "chaos/workload.h"
#include "tests/drill/load.h"
#include "tests/drill/stage.h"

#define DRILL_PHASES_MAX 24u
#define DRILL_TEXT_MAX 96u
#define DRILL_HISTORY "history" /* the folder of the report, below the drill's own */

struct drill_options {
    const char *dir;
    unsigned delay_ms; /* one way between east and west */
    unsigned signers, rate;
    bool keep, quick, region_timing;
};

/* A span of time that starts with one event. */
struct drill_phase {
    char event[DRILL_TEXT_MAX];
    uint64_t begin_ns, end_ns;
    unsigned signing_max_ms, creating_max_ms; /* promised limits; 0: no promise */
    struct load_summary signing, creating;
    uint64_t machine_ns; /* the longest scheduling delay on this machine */
    uint64_t disk_ns;    /* the longest disk write */
    bool powerless;      /* without a majority or space, so that no key can be created */
};

/* The latency of a client that prefers one region. */
struct drill_latency {
    bool measured;
    double median_ms;
    char node[64];
};

/* The recorded clients, which work beside the application. */
struct drill_history {
    struct plan_workload plan;
    struct workload *workload; /* NULL until the clients have started */
    char *folder;
    enum workload_verdict verdict;
    enum fault_kind fault;
    const char *target; /* target of the current fault; NULL: no fault */
    uint64_t fault_ms;  /* when it began */
};

struct drill {
    struct drill_options options;
    struct stage stage;
    char *dir;
    char *pin; /* of the crypto officer */
    struct p11 p11;
    struct load *load; /* NULL before and after */
    struct drill_history history;
    struct process flood; /* the application that overloads the cluster */
    uint64_t begin_ns;
    unsigned phase_count;
    struct drill_phase phases[DRILL_PHASES_MAX];
    struct drill_latency near, far;
    struct stage_node *victim; /* target of the new phase */
    bool leads;                /* the victim leads, or the affected region has the leader */
    char chosen[64];           /* node chosen without a preference, before any fault */
    bool can_fill;             /* the system allows disks that can be full */
    bool filled;               /* they were made full, so refused keys are only counted */
    bool stuck;                /* a wait timed out */
    bool finished;             /* the final checks have run */
    struct load_summary signing, creating; /* totals of all phases */
    uint64_t acknowledged, missing, twice;
    unsigned directories_whole, directories_equal;
    bool stopped_well;
};

/* ---- drill_phases.c */

/* Measure the latencies, then inject every fault in turn under load. */
bool drill_run(struct drill *drill);

/* ---- drill_history.c */

/* Start a client of the module in east and one of the library in west. */
bool drill_history_start(struct drill *drill);
/* Record a fault for the checker and the report. drill_history_fault_end() does nothing if no fault
 * is active. */
void drill_history_fault_begin(struct drill *drill, enum fault_kind kind, const char *target);
void drill_history_fault_end(struct drill *drill);
void drill_history_close(struct drill *drill);

/* ---- drill_check.c */

/* Restart all, look for every acknowledged key, stop all, compare their directories. */
void drill_check(struct drill *drill);

/* ---- drill_verdict.c */

/* Return whether all checks passed, ignoring the checker's verdict. */
bool drill_application_passed(const struct drill *drill);
bool drill_passed(const struct drill *drill);

/* Return whether a gap is within the promised @max_ms, where 0 means no promise. A request and its
 * answer pass through several threads, and the machine may delay each of them. The limit therefore
 * grows by DRILL_WAITS scheduling delays. It also grows by DRILL_WRITES disk writes, because a new
 * leader needs several consecutive writes, on its own disk and on others. */
#define DRILL_WAITS 10u
#define DRILL_WRITES 3u
bool drill_gap_kept(const struct drill_phase *phase, uint64_t gap_ns, unsigned max_ms);

/* ---- drill_report.c */

void drill_report_begin(const struct drill *drill);
/* Print a slow step of the preparation. */
void drill_report_step(const struct drill *drill, const char *what);
/* Print the event at once. drill_report_phase() completes the line when the phase is over. */
void drill_report_event(const struct drill *drill, const struct drill_phase *phase);
void drill_report_phase(struct drill *drill, const struct drill_phase *phase);
void drill_report_counts(const struct drill *drill);
void drill_report_verdict(const struct drill *drill);
void drill_report_keep(const struct drill *drill);

#endif
