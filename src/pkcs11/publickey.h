/* Uses public keys in the module, if access_may_use() allows it. A key is made from the object's
 * attributes, and is kept with the object's value for the next use. */
#ifndef QH_PKCS11_PUBLICKEY_H
#define QH_PKCS11_PUBLICKEY_H

#include "crypto/mech/mech.h"
#include "pkcs11/table/objects.h"

/* Each call is one complete operation.
 * Errors: those of the mechanism; QH_EKEYTYPE, QH_EATTRVALUE, QH_EKEYSIZE, QH_ECURVE if the key
 *   cannot be made.
 * Thread: any, without the module's lock. */
QH_RESULT publickey_verify(struct objects_value *value, const struct mech_params *params,
                           struct bytes data, struct bytes signature);
QH_RESULT publickey_encrypt(struct objects_value *value, const struct mech_params *params,
                            struct bytes data, uint8_t *out, size_t room, size_t *ret_size);

#endif
