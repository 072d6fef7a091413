/* Finds answers that are staler than the cluster promises. A node that is behind may answer reads
 * at the level "session", uses of keys, and logins. A change becomes known in three scopes:
 *
 *   the client    reads and logins are never older than what the same client has seen before,
 *                 unless it has waited in vain for such a node during a fault
 *   the node      its records never go back
 *   the limit     with a max_staleness, a node may be behind by at most that time
 *
 * An answer is wrong if it certainly shows an earlier state than the state that was known when the
 * call began. Changes that overlapped have no certain order. Thread: one. */
#ifndef QH_HISTORY_KNOWN_H
#define QH_HISTORY_KNOWN_H

#include "history/faults.h"
#include "history/finding.h"
#include "history/trace.h"

#define KNOWN_WAIT_US 2000000u     /* the library waits longer before it takes an older node */
#define KNOWN_CATCH_UP_US 5000000u /* a node may still be behind for this long after a fault */
/* A module shows attributes for 3 s after they have arrived (pkcs11/access.h), and by default keeps
 * a search for less. The rest of this time is for an answer that a fault has delayed. */
#define KNOWN_CACHE_US 10000000u

/* A key or PIN with all of its calls. */
struct subject {
    uint32_t key;
    const struct trace_call *calls; /* sorted by start */
    uint32_t count;
    const struct trace_call *destroyed; /* the earliest destroy that may have happened, or NULL */
};

struct known {
    const struct trace *trace;
    const struct faults *faults;
    const struct trace_call *const *writers; /* by value; NULL: none */
    uint64_t limit_us;                       /* max_staleness; TRACE_NEVER: no limit */
    struct known_state *states;              /* by client or node */
    struct known_seen *seen;                 /* by call of the subject */
    uint32_t *ends;                          /* the calls in the order of their ends */
    struct known_fallback *fallbacks;
    size_t fallback_count;
    uint32_t generation;
};

/* The caller sets the fields up to @limit_us, and zeroes the rest. @subject_room is the number of
 * calls of the largest subject. Errors: QH_ENOMEM. Owns: known_close(), also after an error. */
QH_RESULT known_open(struct known *known, uint32_t subject_room);
void known_close(struct known *known);
void known_check(struct known *known, const struct subject *subject, struct findings *findings);

/* Finds answers that call something bad or missing although it is good, and running clients that
 * fail where a new one works. It also tells which calls a recovery or a restore has made doubtful.
 * Thread: one. */

/* A running client may fail for this long while a new one works. */
#define TRUTH_PATIENCE_US 3000000u
/* A node waits this long for a majority if the client is of an older release. A newer client
 * waits longer (client/call/latest.h). */
#define TRUTH_CONFIRM_US 200000u

/* Weaken the @count calls of one key or PIN in place. A change that a recovery or a restore may
 * have lost gets an unknown outcome. The answers that may have shown it count as refused. */
void truth_allow_losses(const struct trace *trace, const struct faults *faults,
                        struct trace_call *calls, uint32_t count);

void truth_check(const struct known *known, const struct subject *subject,
                 struct findings *findings);

#endif
