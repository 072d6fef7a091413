/* Reads the attributes of an object in an answer that this node is building. Most of them are
 * packed already (object/object_pack.h), so the message's fields do not show them. */
#ifndef QH_NODE_REQUEST_ANSWERED_H
#define QH_NODE_REQUEST_ANSWERED_H

#include "hsm/object.h"
#include "proto/quadhsm.pb-c.h"

/* Call @visit for each attribute, in no particular order, until it returns an error. The values
 * point into @object. Errors: those of @visit. Thread: the request's. */
QH_RESULT answered_visit(const Quadhsm__Object *object, object_visit visit, void *data);

#endif
