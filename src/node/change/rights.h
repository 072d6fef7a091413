/* Judges a change by the rights that hold when it commits. The node that builds a change may have
 * missed a revocation. The transaction therefore compares the records that have authorized it. If
 * one differs, the change is built again on the newer records, and authorized again.
 * Thread: control. */
#ifndef QH_NODE_CHANGE_RIGHTS_H
#define QH_NODE_CHANGE_RIGHTS_H

#include "node/control/change_list.h"
#include "node/request/request.h"

/* Check the caller's rights by the records that the change is built on. Inside view_enter().
 * Errors (with a detail): QH_ENOTENROLLED, QH_EPERM, QH_ENOTFOUND, QH_ETICKET. */
QH_RESULT rights_check(const struct request *request, const char **ret_detail);

/* Add the compares. Returns false if the transaction has no room for all of them. The change then
 * needs a barrier, so that it sees at least each revocation that came before the request. */
bool rights_compare(const struct request *request, struct change_list *list);

#endif
