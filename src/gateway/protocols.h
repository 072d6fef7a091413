/* The protocols that the gateway speaks. */
#ifndef QH_GATEWAY_PROTOCOLS_H
#define QH_GATEWAY_PROTOCOLS_H

#include "gateway/core/gateway.h"

#define PROTOCOLS_MAX 8u

/* The table ends with NULL. */
extern const struct gateway_protocol *const protocols[PROTOCOLS_MAX + 1];

#endif
