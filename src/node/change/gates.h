/* Lets each gate judge a change that was built, and adds its audit event.
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CHANGE_GATES_H
#define QH_NODE_CHANGE_GATES_H

#include "node/control/change_list.h"
#include "node/request/request.h"

/* A gate may add to @list, or replace it by the proposal of an approval. An error of the list
 * itself ends the checks, and stays in the list. Errors: those of the gates, most with a detail. */
QH_RESULT gates_pass(struct request *request, struct change_list *list, const char **ret_detail);

#endif
