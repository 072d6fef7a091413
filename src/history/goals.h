/* Lists the goals for availability that a history can be held to: limits for the pauses and the
 * failed calls of each client. quadhsm-chaos reads them from its plan, and passes them to the
 * checker as options. */
#ifndef QH_HISTORY_GOALS_H
#define QH_HISTORY_GOALS_H

#include <stdbool.h>

/* X(kind, key in a plan, option, group of calls, whether it limits the pause, what it limits) */
#define GOAL_TABLE(X)                                                                   \
    X(SIGNATURE_PAUSE, "max_signature_pause_ms", "max-signature-pause-ms", USES, true,  \
      "ms without a signature")                                                         \
    X(CHANGE_PAUSE, "max_change_pause_ms", "max-change-pause-ms", CHANGES, true,        \
      "ms without a change")                                                            \
    X(FAILED_SIGNATURES, "max_failed_signatures", "max-failed-signatures", USES, false, \
      "failed signatures")                                                              \
    X(FAILED_CHANGES, "max_failed_changes", "max-failed-changes", CHANGES, false,       \
      "failed changes")                                                                 \
    X(FAILED_READS, "max_failed_reads", "max-failed-reads", READS, false, "failed reads and logins")

#define GOAL_CONSTANT(kind, ...) GOAL_##kind,
enum goal_kind { GOAL_TABLE(GOAL_CONSTANT) GOAL_KINDS };

struct goal {
    bool set;
    unsigned max;
};

#endif
