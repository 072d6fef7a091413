/* Finds answers that call something bad or missing although it is good, and running clients that
 * fail where a new one works. It also tells which calls a recovery or a restore has made doubtful.
 * Thread: one. */
#ifndef QH_HISTORY_TRUTH_H
#define QH_HISTORY_TRUTH_H

#include "history/known.h"

/* A running client may fail for this long while a new one works. */
#define TRUTH_PATIENCE_US 3000000u

/* Weaken the @count calls of one key or PIN in place. A change that a recovery or a restore may
 * have lost gets an unknown outcome. The answers that may have shown it count as refused. */
void truth_allow_losses(const struct trace *trace, const struct faults *faults,
                        struct trace_call *calls, uint32_t count);

void truth_check(const struct known *known, const struct subject *subject,
                 struct findings *findings);

#endif
