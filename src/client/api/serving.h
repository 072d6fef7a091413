/* Tells a gateway whether a node would serve its callers now. It needs no login and no majority,
 * and does not count against the rate limit of a partition. Thread: any. */
#ifndef QH_CLIENT_API_SERVING_H
#define QH_CLIENT_API_SERVING_H

#include "client/quadhsm.h"

/* Returns QUADHSM_OK if a node serves the partition @name to this client. If @name is NULL, any
 * partition will do, and the search begins at the index *first, which is then that of the partition
 * found. Errors: QUADHSM_ETLS (this client's certificate has ended), QUADHSM_ENOTFOUND,
 * QUADHSM_ESTALE (max-staleness), and those of any call; with a detail. */
int serving_check(struct quadhsm *handle, const char *name, size_t *first);

#endif
