/* Counts the connections of each client certificate at this node, so that one application cannot
 * use up all connections. Thread: any. */
#ifndef QH_NODE_PORT_CONNECTION_QUOTA_H
#define QH_NODE_PORT_CONNECTION_QUOTA_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"

struct shares;

/* @connections_max is the limit for one certificate.
 * Errors: QH_ENOMEM. Owns: shares_free(), when all connections are released. */
QH_RESULT shares_new(unsigned connections_max, struct shares **ret_shares);
void shares_free(struct shares *shares); /* NULL is allowed */

/* Count one more connection of a certificate.
 * Errors: QH_EBUSY if the certificate is at its limit, QH_ENOMEM; then nothing is counted. */
QH_RESULT shares_take(struct shares *shares, const uint8_t fingerprint[FINGERPRINT_SIZE]);
void shares_release(struct shares *shares, const uint8_t fingerprint[FINGERPRINT_SIZE]);

#endif
