/* The API with which AWS KMS calls an external key store (XKS), version 1. */
#ifndef QH_GATEWAY_XKS_XKS_H
#define QH_GATEWAY_XKS_XKS_H

#include "gateway/cloud/proxy.h"

extern const struct proxy_cloud xks_cloud;
extern const struct gateway_protocol xks_protocol;

#define XKS_HEALTH_KEY "xks-health"

/* The table ends with a row without a name. */
extern const struct proxy_operation xks_operations[];

#endif
