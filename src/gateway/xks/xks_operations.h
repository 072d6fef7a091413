/* The four operations of XKS.
 *
 * The ciphertextMetadata is the byte 1 and the key's version in 4 bytes, big-endian. The AAD of GCM
 * is the caller's AAD after its size in 2 bytes, and then the metadata after its size in 1 byte.
 * AWS keeps these ciphertexts for ever, so this form must stay readable. */
#ifndef QH_GATEWAY_XKS_XKS_OPERATIONS_H
#define QH_GATEWAY_XKS_XKS_OPERATIONS_H

#include "gateway/cloud/proxy_call.h"

#define XKS_HEALTH_KEY "xks-health"

/* The table ends with a row without a name. */
extern const struct proxy_operation xks_operations[];

#endif
