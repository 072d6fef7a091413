/* Opens session objects, also those from before a reseal while their grace lasts (hsm/former.h).
 * Pure. Thread: any. */
#ifndef QH_HSM_RESEAL_FORMER_SESSION_H
#define QH_HSM_RESEAL_FORMER_SESSION_H

#include "hsm/directory.h"
#include "hsm/former.h"

/* The keys that may have sealed a client's session object. */
struct former_scope {
    const struct keyring *keyring;
    const struct former *former;
    const struct directory_partition *partition;
    uint64_t now_unix_ms;
};

/* Open a session object with its material, under the present master key or a former one, whose
 * number *ret_number gets. The object of a stolen key is exposed, and has OBJECT_MAY_BE_FORGED.
 * Errors: QH_ENOTFOUND, QH_ENOMEM, QH_ESYSTEM. Owns: object_free(). */
QH_RESULT former_session_open(const struct former_scope *scope, struct bytes sealed,
                              struct object **ret_object, unsigned *ret_number);

#endif
