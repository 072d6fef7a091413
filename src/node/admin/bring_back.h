/* Puts an object from a backup or from the trash back into its partition.
 *
 * The record can be older than the key's mark for approvals. A mark is never removed, so the key
 * gets it again if the partition remembers it (Partition.marked).
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_ADMIN_BRING_BACK_H
#define QH_NODE_ADMIN_BRING_BACK_H

#include "node/view/view.h"

struct change_list; /* change_list.h */

/* Add the object with the sealed @value to @list, on condition that the partition lacks it.
 * Errors: those of object_open(), object_change() and object_seal(). */
QH_RESULT bring_back_object(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                            const uint8_t id[OBJECT_ID_SIZE], struct bytes value,
                            struct change_list *list);

#endif
