/* The API with which Azure Managed HSM calls an EKM proxy, version 0.1-preview. */
#ifndef QH_GATEWAY_AZURE_AZURE_H
#define QH_GATEWAY_AZURE_AZURE_H

#include "gateway/cloud/proxy.h"

extern const struct proxy_cloud azure_cloud;
extern const struct gateway_protocol azure_protocol;

#define AZURE_API_VERSION "0.1-preview"

/* The table ends with a row without a name. */
extern const struct proxy_operation azure_operations[];

#endif
