/* Limits mechanisms to what the rules of a partition allow.
 * Thread: any. */
#ifndef QH_PKCS11_ALLOWED_INFO_H
#define QH_PKCS11_ALLOWED_INFO_H

#include "client/core/allowed.h"
#include "crypto/mech/mech.h"

/* Returns @info without the operations and key sizes that are not allowed. Digests always remain,
 * because the module computes them itself. If the flags are 0, nothing of the mechanism is
 * allowed. */
struct mech_info allowed_info(const struct allowed *allowed, const struct mech_info *info);

#endif
