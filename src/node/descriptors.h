/* The descriptors of all operations, for node->descriptors. descriptors.awk writes the table from
 * the protocol, so the daemon does not link while an operation lacks its descriptor. */
#ifndef QH_NODE_DESCRIPTORS_H
#define QH_NODE_DESCRIPTORS_H

#include "node/request/descriptor.h"

extern const struct descriptor *const descriptors[DESCRIPTORS_MAX];

#endif
