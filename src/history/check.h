/* Decides whether one correct HSM could have given all answers of a trace. */
#ifndef QH_HISTORY_CHECK_H
#define QH_HISTORY_CHECK_H

#include "history/faults.h"
#include "history/finding.h"
#include "history/trace.h"

/* Verifies all signatures of a trace with OpenSSL, on all processors. */
struct signatures_result {
    uint64_t right, wrong;
    uint64_t unchecked; /* no call has read the public key */
};

/* Errors: QH_ENOMEM. */
QH_RESULT signatures_check(const struct trace *trace, struct findings *findings,
                           struct signatures_result *ret_result);

enum check_verdict { CHECK_CORRECT, CHECK_WRONG, CHECK_UNDECIDED };

struct check {
    const struct trace *trace;
    const struct faults *faults;
    uint64_t limit_us; /* the partition's max_staleness; TRACE_NEVER: none */

    /* The results. */
    enum check_verdict verdict;
    struct findings findings;
    struct signatures_result signatures;
    uint32_t keys, pins;      /* how many were checked */
    uint32_t foreign;         /* unchecked keys of runs whose files are missing */
    uint32_t undecided;       /* keys and PINs with too many calls at the same time */
    struct trace_call *calls; /* of the proofs: the trace's, after truth_allow_losses() */
};

/* Errors: QH_ENOMEM. Owns: check_close(), also after an error. */
QH_RESULT check_run(struct check *check);
void check_close(struct check *check);

#endif
