/* Converts ECDSA signatures between r and s side by side, as the cluster has them, and DER. Pure.
 * Thread: any. */
#ifndef QH_GATEWAY_TRANSIT_ECDSA_H
#define QH_GATEWAY_TRANSIT_ECDSA_H

#include "base/bytes.h"

#define ECDSA_HALF_SIZE_MAX 66u
#define ECDSA_DER_ROOM (2 * ECDSA_HALF_SIZE_MAX + 16)

/* The result is within @room. @pair has at most twice ECDSA_HALF_SIZE_MAX bytes. */
struct bytes ecdsa_to_der(struct bytes pair, uint8_t room[ECDSA_DER_ROOM]);
/* Write twice @half_size bytes. Returns false unless @der has two numbers that fit. */
bool ecdsa_from_der(struct bytes der, size_t half_size, uint8_t *ret_pair);

#endif
