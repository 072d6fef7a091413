/* Runs the command `check` of quadhsm-history. */
#ifndef QH_HISTORY_JUDGE_H
#define QH_HISTORY_JUDGE_H

#include <stdbool.h>
#include <stdint.h>

#include "history/goals.h"

#define JUDGE_FILES_MAX 1000u
#define JUDGE_FAULTS_MAX 100u

/* Exit statuses. A missed goal also gives JUDGE_WRONG. */
enum judge_exit { JUDGE_CORRECT = 0, JUDGE_WRONG = 1, JUDGE_FAILED = 2, JUDGE_UNDECIDED = 3 };

struct judge_options {
    char *const *files;
    unsigned file_count;
    const char *faults[JUDGE_FAULTS_MAX];
    unsigned fault_count;
    bool json;               /* print a JSON object instead of text */
    const char *report;      /* the HTML page to write; NULL: none */
    uint64_t limit_us;       /* TRACE_NEVER: the partition has no max_staleness */
    uint64_t clock_error_us; /* TRACE_NEVER: use the errors in the files */
    struct goal goals[GOAL_KINDS];
};

/* Returns an exit status. */
int judge_run(const struct judge_options *options);

#endif
