/* KMIP over mutual TLS, as a protocol of the gateway. doc/guides/kmip.md describes it. */
#ifndef QH_GATEWAY_KMIP_KMIP_H
#define QH_GATEWAY_KMIP_KMIP_H

#include "gateway/core/gateway.h"

#define KMIP_STRANGER_SIZE_MAX 16384u /* bytes of a message that are read before the login */
#define KMIP_MEMORY_MAX (64u << 20)   /* bytes of all larger requests and responses */
#define KMIP_GREETING_MS 10000u       /* for the handshake */
#define KMIP_MESSAGE_MS 30000u        /* to send a request, or to receive a response */
#define KMIP_IDLE_MS 3600000u         /* between messages; many clients never connect again */

extern const struct gateway_protocol kmip_protocol;

#endif
