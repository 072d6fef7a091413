/* Makes a node's log begin with an existing store, such as that of a backup. Offline.
 *
 * The log then has no entries. It begins with a snapshot at index 1, which libraft reads at the
 * first start like one of its own. */
#ifndef QH_GLUE_DISK_SEED_H
#define QH_GLUE_DISK_SEED_H

#include <stdint.h>

#include "base/err.h"
#include "store/store.h"

/* Make the node in @dir the only member of its cluster, with the records of @store.
 * replica_create() must have made the node. @generation is the cluster's new generation, and
 * @format the newest format version that the records may have. After an error, the log's folder is
 * empty.
 * Errors: QH_EEXIST (there is a log), QH_EBUSY (the node is running), QH_ELIMIT (the store is too
 *   large), QH_ECORRUPT, QH_EIO, QH_ENOSPACE, QH_EPERM, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT seed_write(const char *dir, const struct store *store, uint64_t generation,
                     unsigned format);

#endif
