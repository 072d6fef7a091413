/* Serves the Transit API of OpenBao and Vault, as far as doc/guides/transit.md lists it. */
#ifndef QH_GATEWAY_TRANSIT_TRANSIT_H
#define QH_GATEWAY_TRANSIT_TRANSIT_H

#include "gateway/core/gateway.h"

extern const struct gateway_protocol transit_protocol;

#endif
