/* Signatures for the recorded uses of keys. Each node has its own chain of uses, in the form of
 * chain.h, and its signatures contain the chain's name. Receipts of uses are signed with the
 * same key.
 *
 * Pure. Thread: any. */
#ifndef QH_CRYPTO_AUDIT_USAGE_H
#define QH_CRYPTO_AUDIT_USAGE_H

#include "crypto/audit/chain.h"

#define AUDIT_CHAIN_SIZE 16u /* bytes of a chain's random number */

/* Compute the name of a node's chain. Its signatures have it in place of the cluster
 * (audit_head.cluster), so a block cannot be passed off as one of another node or of the cluster's
 * audit trail. */
void audit_usage_name(const uint8_t cluster[16], const char *node,
                      const uint8_t chain[AUDIT_CHAIN_SIZE], uint8_t ret_name[16]);

/* Receipts: @body is a packed UseReceiptBody (proto/audit.proto).
 * Errors: sign: QH_ENOMEM, QH_ESYSTEM. check: QH_ESIGNATURE. */
QH_RESULT audit_receipt_sign(const struct secret *seed, struct bytes body,
                             uint8_t ret_signature[AUDIT_SIGNATURE_SIZE]);
QH_RESULT audit_receipt_check(const uint8_t public[AUDIT_PUBLIC_SIZE], struct bytes body,
                              struct bytes signature);

#endif
