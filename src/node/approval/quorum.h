/* Keeps keys usable: a key is marked for approvals only while somebody could approve its uses.
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_APPROVAL_QUORUM_H
#define QH_NODE_APPROVAL_QUORUM_H

#include "node/request/request.h"

/* Refuse to mark a key for approvals while the policy has none. Errors: QH_EINVAL. */
QH_RESULT approval_quorum_mark(const struct request *request, const char **ret_detail);

#endif
