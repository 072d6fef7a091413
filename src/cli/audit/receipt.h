/* Checks receipts of uses of keys (proto/audit.proto, UseReceipt) offline. Thread: any. */
#ifndef QH_CLI_AUDIT_RECEIPT_H
#define QH_CLI_AUDIT_RECEIPT_H

#include "base/bytes.h"
#include "cli/core/cli.h"
#include "crypto/audit/usage.h"
#include "proto/audit.pb-c.h"

struct audit_receipt {
    Quadhsm__UseReceiptBody *body;
    Quadhsm__AuditEvent *event;
};
/* Errors: QH_EMALFORMED (it is not a receipt), QH_ESIGNATURE (it was changed, or is of another
 *         cluster). Owns: audit_receipt_close(). */
QH_RESULT audit_receipt_read(struct bytes file, const uint8_t public[AUDIT_PUBLIC_SIZE],
                             struct audit_receipt *ret_receipt);
void audit_receipt_close(struct audit_receipt *receipt);

/* The command that shows a receipt. Returns an exit status. */
int audit_receipt_show(struct cli *cli, const uint8_t public[AUDIT_PUBLIC_SIZE]);

#endif
