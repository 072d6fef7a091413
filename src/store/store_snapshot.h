/* Checks a snapshot without holding all of it in memory. store.h has the other functions for
 * snapshots. Thread: any. */
#ifndef QH_STORE_STORE_SNAPSHOT_H
#define QH_STORE_STORE_SNAPSHOT_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define STORE_SNAPSHOT_READ_MAX (128u << 10) /* bytes; they stay in the processor's cache */

/* Fill @room with the snapshot's next @size bytes. */
typedef enum qh_err (*store_snapshot_read)(void *data, uint8_t *room, size_t size);

/* Like store_snapshot_verify(), for a snapshot of @size bytes that @read delivers.
 * Errors: QH_ECORRUPT, QH_EVERSION, QH_ENOMEM, and those of @read. */
QH_RESULT store_snapshot_verify_stream(uint64_t size, store_snapshot_read read, void *data);

#endif
