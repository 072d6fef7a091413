/* Finds the token of a request. Thread: any. */
#ifndef QH_GATEWAY_TRANSIT_AUTH_H
#define QH_GATEWAY_TRANSIT_AUTH_H

#include "gateway/http/message.h"

/* The token in X-Vault-Token, or else the bearer token. It is empty if there is none. */
struct bytes auth_token(const struct message *message);

#endif
