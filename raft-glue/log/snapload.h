/* Decodes snapshots with two threads, because a starting node waits for nothing else.
 *
 * Thread: any. It creates one more thread for the duration of the call. */
#ifndef QH_GLUE_LOG_SNAPLOAD_H
#define QH_GLUE_LOG_SNAPLOAD_H

#include "base/bytes.h"
#include "base/err.h"
#include "store/store.h"

/* Like store_snapshot_decode(), with the same errors. */
QH_RESULT snapload_decode(struct bytes encoded, struct store **ret_store);

#endif
