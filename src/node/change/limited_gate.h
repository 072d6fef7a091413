/* The gate for the changes of limited users. It reads the finished transaction, and judges each
 * object that is written or deleted, as it was before and as it is afterwards. So a handler cannot
 * forget an object. The operation's descriptor names the uses that are needed.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CHANGE_LIMITED_GATE_H
#define QH_NODE_CHANGE_LIMITED_GATE_H

#include "node/control/change_list.h"
#include "node/request/request.h"

/* This may add compares to @list. Errors: QH_EPOLICY, with a detail; QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT limited_gate(const struct request *request, const struct store *store,
                       struct change_list *list, const char **ret_detail);

#endif
