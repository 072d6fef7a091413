/* Serves the KMS interface of Kubernetes, version 2, as gRPC on a Unix socket. */
#ifndef QH_GATEWAY_KUBERNETES_KUBERNETES_H
#define QH_GATEWAY_KUBERNETES_KUBERNETES_H

#include "gateway/core/gateway.h"

/* A further connection replaces the one that has been silent longest and waits for no answer. If
 * all wait for an answer, the new one is closed. */
#define KUBERNETES_CONNECTIONS_MAX 64u
/* Calls of one connection in the workers' queue. Its other calls wait behind those of other
 * connections. */
#define KUBERNETES_RUNNING_MAX 4u

extern const struct gateway_protocol kubernetes_protocol;

#endif
