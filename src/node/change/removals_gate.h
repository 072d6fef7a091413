/* Notes in the record c/removed what a change takes away (hsm/reseal/removals.h). The gate reads
 * the writes of the change, so it sees each way to remove a client, an officer or a partition.
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CHANGE_REMOVALS_GATE_H
#define QH_NODE_CHANGE_REMOVALS_GATE_H

#include "node/control/change_list.h"
#include "node/request/request.h"

/* Errors: those of opening and sealing records. */
QH_RESULT removals_gate(const struct request *request, const struct store *store,
                        struct change_list *list);

#endif
