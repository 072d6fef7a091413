/* Tells a gateway whether a node would serve its callers now. It needs no login and no majority,
 * and does not count against the rate limit of a partition. Thread: any. */
#ifndef QH_CLIENT_API_SERVING_H
#define QH_CLIENT_API_SERVING_H

#include <stdatomic.h>

#include "client/quadhsm.h"

/* Returns QUADHSM_OK if a node serves the partition @name to this client. If @name is NULL, any
 * partition will do. *asked is the index of the partition to begin with, and then always that of
 * the one that is being asked about. Errors: QUADHSM_ETLS (this client's certificate has ended),
 * QUADHSM_ENOTFOUND, QUADHSM_ESTALE (max-staleness), and those of any call; with a detail. */
int serving_check(struct quadhsm *handle, const char *name, atomic_size_t *asked);

#endif
