/* Finds destroyed objects by their ids. The trash is in the order of expiry, so one pass reads its
 * keys for all the searches of a change. Thread: control; valid until the store changes. */
#ifndef QH_NODE_CONTROL_TRASH_INDEX_H
#define QH_NODE_CONTROL_TRASH_INDEX_H

#include "hsm/record.h"

struct trash_entry;

struct trash_index {
    const struct store *store;
    const uint8_t *partition;
    struct trash_entry *entries;
    size_t count;
};

/* Errors: QH_ENOMEM. Owns: trash_index_close(), whatever is returned. */
QH_RESULT trash_index_open(struct trash_index *index, const struct store *store,
                           const uint8_t partition[PARTITION_ID_SIZE]);
void trash_index_close(struct trash_index *index);

/* Find the next record of the object @id, which may have been destroyed several times. *position
 * is 0 at first. */
bool trash_index_next(const struct trash_index *index, const uint8_t id[OBJECT_ID_SIZE],
                      size_t *position, struct store_record *ret_record);

#endif
