/* A stored answer outlasts the zeroizing of its objects, so it must not have their values.
 * Errors: QH_ENOMEM, and those of object_open(). Thread: the control thread. */
#ifndef QH_NODE_CHANGE_STORED_VALUES_H
#define QH_NODE_CHANGE_STORED_VALUES_H

#include "node/request/request.h"

/* Replace @frame, the packed response of @request, by one whose values are empty. */
QH_RESULT stored_values_empty(const struct request *request, struct buffer *frame);
/* Give the values back to a response that was loaded from the store. */
QH_RESULT stored_values_fill(const struct request *request);

#endif
