/* Applies one fault to a node on this machine, and undoes it. Thread: one. */
#ifndef QH_CHAOS_ACT_H
#define QH_CHAOS_ACT_H

#include "chaos/site.h"

/* Each function sets site->error when it fails. Errors: QH_ESYSTEM. */

/* Check that this host can apply a fault of @kind now. This changes nothing. */
QH_RESULT act_check(struct site *site, enum fault_kind kind);
/* Apply the task's fault, which act_check() must have allowed. */
QH_RESULT act_begin(struct site *site);
/* Undo the fault, even if it was applied only in part or by another process. A second call is not
 * an error. */
QH_RESULT act_end(struct site *site);

#endif
