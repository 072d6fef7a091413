/* Tells whether the keepers have the recovery secret and the unlock shares.
 *
 *   HANDED_OUT <--> PENDING      A request with a new secret says whether that is pending.
 *   HANDED_OUT <--- RESEALED     Only a reseal leads here. A pending new secret keeps the state.
 *
 * A secret that is not handed out may have been lost with the machine that made it. A frozen
 * cluster therefore lets officers replace it. In the state RESEALED, so does the rule so-reset,
 * which otherwise asks for the present secret. Approvals are needed in each state. Pure. Thread:
 * any. */
#ifndef QH_HSM_RESEAL_CUSTODY_H
#define QH_HSM_RESEAL_CUSTODY_H

#include "hsm/formats.h"

#define CUSTODY(state) QHREC__CUSTODY__CUSTODY_##state

/* The state of a new secret, which replaces one in the state @before. */
static inline Qhrec__Custody custody_of_new(const struct directory *directory,
                                            Qhrec__Custody before, bool pending)
{
    if (!pending || !formats_allow(directory, FEATURE_CUSTODY)) {
        return CUSTODY(HANDED_OUT);
    }
    return before == CUSTODY(RESEALED) ? before : CUSTODY(PENDING);
}

#endif
