/* Sorts operations into the groups of base/purpose.h, for purposes and for rights.
 *
 * The name of an operation does not say what a caller can compute with it. Encrypting with CTR
 * opens a ciphertext of GCM, and raw RSA decryption signs. The first four groups therefore hold
 * only operations that cannot do the secret work of another of these groups. All the rest,
 * including each new mechanism, is PURPOSE_GROUP_OTHER. Pure. Thread: any. */
#ifndef QH_HSM_GATE_GROUP_H
#define QH_HSM_GATE_GROUP_H

#include "base/purpose.h"
#include "hsm/object.h"

/* @data is the whole input of a signature, or empty if that is not known. */
enum purpose_group group_of(enum object_use use, const struct mech_params *params,
                            struct bytes data);

/* The groups in which keys of @type have any operation. */
unsigned group_possible(CK_KEY_TYPE type);

#endif
