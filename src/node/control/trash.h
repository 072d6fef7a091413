/* Keeps deleted partitions and objects for as long as the owner chose (Settings.keep_s), so that
 * they can be restored. A deleted partition's record moves from p/ to d/, and a destroyed object's
 * record from o/ to k/ (hsm/record.h). The values stay sealed as they were. The leader removes them
 * when their time is over (sweep.h).
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CONTROL_TRASH_H
#define QH_NODE_CONTROL_TRASH_H

#include <stdbool.h>
#include <stdint.h>

#include "hsm/record.h"
#include "node/request/node.h"

#define TRASH_PARTITIONS_MAX 64u /* deleted partitions in a cluster; one more cannot be deleted */
/* Destroyed objects in a cluster. They do not count towards OBJECTS_MAX. Above this maximum, the
 * leader removes those that expire first, because applications that destroy many keys must not be
 * blocked. A guarded trash is limited only by the size of the store. */
#define TRASH_OBJECTS_MAX 100000u
/* The least period of a guarded trash: seven days, so that officers have time to notice a loss and
 * to approve its undoing. */
#define TRASH_LEAST_S 604800u

/* Does the policy on approvals guard the loss of keys? Then no record may leave the trash before
 * its time without an approval. */
bool trash_is_guarded(const struct directory *directory);

/* How long deleted records are kept: the owner's setting, or the least period if that is longer and
 * the trash is guarded. */
uint32_t trash_keep_s(const struct directory *directory);

/* Until when does a record that is deleted now stay in the trash? 0: it is removed at once. That is
 * also so without FEATURE_TRASH, because older nodes would remove such records. */
uint64_t trash_until_unix_s(const struct node *node);

/* Is the partition @id among the deleted ones that can be restored? */
bool trash_has_partition(const struct store *store, const uint8_t id[PARTITION_ID_SIZE]);
/* Has the partition @id destroyed objects that can be restored? This reads the whole trash. */
bool trash_has_objects(const struct store *store, const uint8_t id[PARTITION_ID_SIZE]);
/* Is this object in the trash? This reads the keys of the whole trash. */
bool trash_has_object(const struct store *store, const uint8_t partition[PARTITION_ID_SIZE],
                      const uint8_t object[OBJECT_ID_SIZE]);

#endif
