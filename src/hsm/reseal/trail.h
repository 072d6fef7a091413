/* Makes the records that begin the audit trail of a resealed cluster. The old trail is dropped,
 * because a new signature would vouch for events that a thief may have written. The new events are:
 *
 *   cluster_reseal   names the old audit key, and the hash of the old trail's last event
 *   client_revoke    one for each client that the reseal revokes
 *   carried_over     one for each trace in the old trail (trail_event.h)
 *
 * A forged trace can only make `quadhsm deploy` leave a name out. After a theft, each old node also
 * gets a trace, because the cluster may have had no majority to remove the stolen one.
 *
 * The events wait for their block like any others. They therefore get their numbers from the jump
 * of the restore (hsm/audit_jump.h), above all numbers of the old trail. Pure. Thread: any. */
#ifndef QH_HSM_RESEAL_TRAIL_H
#define QH_HSM_RESEAL_TRAIL_H

#include "hsm/restored.h"

struct reseal_trail {
    const struct restored *old;    /* as restored_read() has left it */
    const struct keyring *keyring; /* seals the new records */
    unsigned reseals;              /* including this one */
    bool stolen;
    uint64_t grace_s;
    const char *const *revoked; /* the names of clients */
    size_t revoked_count;
    uint64_t now_unix_ms;
};

/* @record is valid only during the call. */
typedef enum qh_err (*reseal_trail_put)(void *data, const struct store_record *record);

/* Call @put for each new record, in the order of the keys. The records have the revision of the old
 * backup. Damage to the old trail is no error, and the first event counts it.
 * Errors: QH_ENOMEM, QH_ESYSTEM, and those of @put. */
QH_RESULT reseal_trail_begin(const struct reseal_trail *trail, reseal_trail_put put, void *data);

#endif
