/* Runs the PIN part of the workload. One thread sets new PINs for the partition's crypto user, logs
 * in with new and old PINs, and records each call. At the end the thread restores the original
 * PIN. */
#ifndef QH_HISTORY_PINS_H
#define QH_HISTORY_PINS_H

#include "history/access.h"
#include "history/record.h"

/* The PINs of the partition's roles. The partition officer sets the new PINs, and @cu is the crypto
 * user's PIN before and after the run. These two are NULL if the run changes no PIN. */
struct pins_given {
    struct secret *co, *po, *cu;
};

/* Check that PINs can be set without approvals. This changes nothing in the cluster.
 * Errors: QH_EAPPROVAL, QH_ESYSTEM; standard error says why. */
QH_RESULT pins_check(const struct access_options *access);
/* Work until *@stopping is set, or until a new PIN needs an approval. A failure to restore the PIN
 * is reported on standard error. Errors: QH_ESYSTEM, QH_ENOMEM. */
QH_RESULT pins_run(const struct access_options *access, const struct pins_given *given,
                   uint64_t seed, struct record *record, const _Atomic bool *stopping);
/* Restore the PIN without recording the call. On a cluster with approvals, a PIN that is already
 * right is left alone. Errors: QH_ESYSTEM; standard error says why. */
QH_RESULT pins_restore(const struct access_options *access, const struct pins_given *given);

#endif
