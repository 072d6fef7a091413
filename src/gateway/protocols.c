/* The table of protocols. Each has a folder of its own, and one row here. */
#include "gateway/protocols.h"

#include "gateway/azure/azure.h"
#include "gateway/kmip/kmip.h"
#include "gateway/kubernetes/kubernetes.h"
#include "gateway/transit/transit.h"
#include "gateway/xks/xks.h"

const struct gateway_protocol *const protocols[PROTOCOLS_MAX + 1] = {
    &transit_protocol, &kmip_protocol, &kubernetes_protocol, &xks_protocol, &azure_protocol, NULL,
};
