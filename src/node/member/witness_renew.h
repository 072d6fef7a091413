/* Gets a new certificate for this witness from a node that has the authority's key. */
#ifndef QH_NODE_WITNESS_RENEW_H
#define QH_NODE_WITNESS_RENEW_H

#include "node/request/request.h"

/* Ask the members one after the other, install the first certificate that one issues, and answer
 * the request. The answer can be QH_EUNINITIALIZED, QH_EINVAL (this node is not a witness),
 * QH_EREFUSED (it was removed), QH_ECONN, or the error of the last member. Thread: any that owns
 * the request. */
void witness_renew_run(struct request *request);

#endif
