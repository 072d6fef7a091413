/* Converts mechanisms to names and back. Pure. Thread: any. */
#ifndef QH_CRYPTO_MECH_NAME_H
#define QH_CRYPTO_MECH_NAME_H

#include <stdbool.h>

#include "crypto/mech/mech.h"

/* "CKM_AES_GCM"; NULL if mech_find() does not know the mechanism. */
const char *mech_name(CK_MECHANISM_TYPE type);

/* Read a name, with or without "CKM_" and in upper or lower case, or a number of PKCS#11, such as
 * 0x1087 or 4231. Returns false if mech_find() does not know the mechanism. */
bool mech_by_name(const char *text, CK_MECHANISM_TYPE *ret_type);

#endif
