/* Keeps the receipt of a use of a key for quadhsm_take_receipt().
 * Thread: any; each thread has its own receipt. */
#ifndef QH_CLIENT_CORE_USE_RECEIPT_H
#define QH_CLIENT_CORE_USE_RECEIPT_H

#include <stdbool.h>

#include "proto/quadhsm.pb-c.h"

/* Returns true if this thread wants a receipt of the use that begins now. This resets the wish, and
 * drops an older receipt. */
bool use_receipt_begin(void);
/* Keep the receipt of an answer, if it has one. It is dropped if there is no memory. */
void use_receipt_keep(const Quadhsm__Response *response);

#endif
