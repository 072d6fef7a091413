/* Receipts of uses of keys (proto/audit.proto, UseReceipt). Thread: the writer of usage.c. */
#ifndef QH_NODE_USAGE_RECEIPT_H
#define QH_NODE_USAGE_RECEIPT_H

#include "node/usage/entry.h"
#include "node/usage/file.h"

/* Put a receipt into the answer that @entry belongs to. @event is the whole AuditEvent, as in the
 * usage log. Without memory the answer has no receipt, which the client can see. */
void usage_receipt_add(const struct usage_entry *entry, const struct usage_head *head,
                       struct bytes event);

#endif
