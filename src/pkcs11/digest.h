/* Digests, for calls that also encrypt or decrypt the data. */
#ifndef QH_PKCS11_DIGEST_H
#define QH_PKCS11_DIGEST_H

#include "base/bytes.h"
#include "pkcs11/module.h"

/* Add a part of the data. */
CKR_RESULT digest_update(struct session *session, struct bytes data);

#endif
