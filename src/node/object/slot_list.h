/* Lists the partitions that a client may use, for the answers to Slots and Ping. */
#ifndef QH_NODE_OBJECT_SLOT_LIST_H
#define QH_NODE_OBJECT_SLOT_LIST_H

#include "node/request/request.h"

/* Fill the empty @list for the client of @request, which was authorized.
 * Errors: QH_ENOMEM; @list is then incomplete, and can be freed.
 * Thread: any, inside view_enter(). */
QH_RESULT slot_list_fill(const struct request *request, Quadhsm__SlotList *list);

#endif
