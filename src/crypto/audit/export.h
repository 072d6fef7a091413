/* Ties the parts of an export of the audit trail together, so that none can be left out or come
 * from another export. No clock takes part in this.
 *
 *   end of the trail --signed with--> the names of the members
 *          |
 *          +--hash--> mark --signed in each block of--> each member's uses of keys
 *
 * Nobody knows the mark before the end is signed, so uses with this mark were read after the end.
 * A node signs the mark as the number of its blocks (audit_head.block). Older verifiers accept any
 * number there, and ignore the members.
 *
 * Pure. Thread: any. */
#ifndef QH_CRYPTO_AUDIT_EXPORT_H
#define QH_CRYPTO_AUDIT_EXPORT_H

#include "crypto/audit/chain.h"

struct audit_members {
    struct bytes end_signature;
    char *const *names;
    size_t count;
};

/* Errors: sign: QH_ENOMEM, QH_ESYSTEM. check: QH_ESIGNATURE. */
QH_RESULT audit_export_sign(const struct secret *seed, const struct audit_members *members,
                            uint8_t ret_signature[AUDIT_SIGNATURE_SIZE]);
QH_RESULT audit_export_check(const uint8_t public[AUDIT_PUBLIC_SIZE],
                             const struct audit_members *members, struct bytes signature);

/* The mark of the export whose trail ends with this signature. It is never 0. */
uint64_t audit_export_mark(struct bytes end_signature);

#endif
