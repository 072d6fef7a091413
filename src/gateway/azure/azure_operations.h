/* The four operations of Azure's proxy API. Azure's keys are only data to the cluster, so wrapping
 * and unwrapping are encrypting and decrypting there. */
#ifndef QH_GATEWAY_AZURE_AZURE_OPERATIONS_H
#define QH_GATEWAY_AZURE_AZURE_OPERATIONS_H

#include "gateway/cloud/proxy_call.h"

#define AZURE_API_VERSION "0.1-preview"

/* The table ends with a row without a name. */
extern const struct proxy_operation azure_operations[];

#endif
