/* HMAC and CMAC of data that comes in parts. Only mech*.c include this. */
#ifndef QH_CRYPTO_MECH_MAC_H
#define QH_CRYPTO_MECH_MAC_H

#include "crypto/key/key_private.h"

/* The size of a MAC in bytes; 0 if the mechanism is not a MAC. */
size_t mech_mac_size(CK_MECHANISM_TYPE type);

/* Create a context with the key, ready for the data. The caller has checked that the mechanism
 * takes keys of this type. Errors: QH_ENOMEM, QH_ESYSTEM. Owns: EVP_MAC_CTX_free(), which wipes
 * it. */
enum qh_err mech_mac_begin(const struct key *key, CK_MECHANISM_TYPE type, EVP_MAC_CTX **ret_ctx);

#endif
