/* The operations of the table in router.c. Each reads the call's input, and either fails the call
 * or gives it a result. Thread: as the route's access says. */
#ifndef QH_GATEWAY_TRANSIT_OPERATIONS_H
#define QH_GATEWAY_TRANSIT_OPERATIONS_H

#include "gateway/transit/call.h"

void cipher_encrypt(struct call *call);
void cipher_decrypt(struct call *call);
void cipher_rewrap(struct call *call);
void cipher_datakey(struct call *call);

void signature_sign(struct call *call);
void signature_hmac(struct call *call);
void signature_verify(struct call *call);

void keys_list(struct call *call);
void keys_read(struct call *call);
void keys_create(struct call *call);
void keys_rotate(struct call *call);
void keys_configure(struct call *call);

void auth_login(struct call *call);
void auth_lookup(struct call *call);
void auth_renew(struct call *call);

void status_health(struct call *call);
void status_seal(struct call *call);
void status_leader(struct call *call);

#endif
