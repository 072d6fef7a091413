/* Finds and checks the token of a request. Thread: any. */
#ifndef QH_GATEWAY_TRANSIT_AUTH_H
#define QH_GATEWAY_TRANSIT_AUTH_H

#include "gateway/transit/call.h"

/* The token in X-Vault-Token, or else the bearer token. It is empty if there is none. */
struct bytes auth_token(const struct message *message);
/* The cluster stores nothing about a session token, so only the gateway at which it has revoked
 * itself knows, and only until its restart. */
bool auth_is_revoked(const struct gateway *gateway, struct bytes token);
/* Fail the call unless a node confirms that its cached login still holds. Thread: a worker. */
bool auth_confirm(struct call *call);

#endif
