/* Recognizes mechanisms that replace others. The PKCS#11 module hashes long data itself and sends
 * only the hash to be signed, and it encrypts long data block by block. The node then sees another
 * mechanism than the application has chosen. Pure. Thread: any. */
#ifndef QH_CRYPTO_MECH_EQUIVALENT_H
#define QH_CRYPTO_MECH_EQUIVALENT_H

#include <stdbool.h>

#include "crypto/mech/mech.h"

/* Can this use of @params on @data be a part of the application's use of @wanted? @flag: CKF_SIGN
 * and so on. If a hash is signed, @data must fit the hash of @wanted: it is a DigestInfo with its
 * name, or has its size. */
bool mech_equivalent(const struct mech_info *wanted, CK_FLAGS flag,
                     const struct mech_params *params, struct bytes data);

#endif
