/* Counts the connections of each client certificate at this node, so that one application cannot
 * use up all connections. Thread: any. */
#ifndef QH_NODE_PORT_CONNECTION_QUOTA_H
#define QH_NODE_PORT_CONNECTION_QUOTA_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"

struct connection_quota;

/* @connections_max is the limit for one certificate.
 * Errors: QH_ENOMEM. Owns: connection_quota_free(), when all connections are released. */
QH_RESULT connection_quota_new(unsigned connections_max, struct connection_quota **ret_quota);
void connection_quota_free(struct connection_quota *quota); /* NULL is allowed */

/* Count one more connection of a certificate.
 * Errors: QH_EBUSY if the certificate is at its limit, QH_ENOMEM; then nothing is counted. */
QH_RESULT connection_quota_take(struct connection_quota *quota,
                                const uint8_t fingerprint[FINGERPRINT_SIZE]);
void connection_quota_release(struct connection_quota *quota,
                              const uint8_t fingerprint[FINGERPRINT_SIZE]);

#endif
