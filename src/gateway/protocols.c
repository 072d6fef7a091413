/* The table of protocols. Each has a folder of its own, and one row here. */
#include "gateway/protocols.h"

#include "gateway/kubernetes/kubernetes.h"
#include "gateway/transit/transit.h"

const struct gateway_protocol *const protocols[PROTOCOLS_MAX + 1] = {
    &transit_protocol,
    &kubernetes_protocol,
    NULL,
};
