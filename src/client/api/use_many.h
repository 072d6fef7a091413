/* Gives the gateway the reason of each item of quadhsm_use_many(). struct quadhsm_item has no field
 * for it, and is part of the ABI. Thread: any. */
#ifndef QH_CLIENT_API_USE_MANY_H
#define QH_CLIENT_API_USE_MANY_H

#include "wire/detail.h"

/* From now on, this thread's calls write the reason of a failed item at its index in @reasons.
 * NULL ends this. Owns: borrows @reasons until then. */
void use_many_keep_reasons(enum detail_reason *reasons);

#endif
