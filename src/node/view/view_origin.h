/* Judges an object by its origins (hsm/object_origin.h) as they are now.
 *
 * A mark that an origin has today binds each copy, however old the copy is. An origin that was
 * destroyed binds them by its tombstone (hsm/gate/tombstone.h). The partition also remembers the
 * mark for approvals (Partition.marked), which older nodes and returning keys depend on.
 *
 * These functions look nothing up for an object without origins. Thread: any, inside
 * view_enter(). */
#ifndef QH_NODE_VIEW_VIEW_ORIGIN_H
#define QH_NODE_VIEW_VIEW_ORIGIN_H

#include "hsm/gate/tombstone.h"
#include "node/view/view.h"

#define VIEW_ORIGIN_MARKED_MAX 1024u /* keys in Partition.marked */

/* Was the key @id marked for approvals after it was made? It need not exist any more. */
bool view_origin_was_marked(const struct view *view, const uint8_t partition_id[PARTITION_ID_SIZE],
                            const uint8_t id[OBJECT_ID_SIZE]);

/* The tombstone of the key @id, or NULL. The key may be back. */
const struct tombstone *view_origin_tombstone(const struct view *view,
                                              const uint8_t partition[PARTITION_ID_SIZE],
                                              const uint8_t id[OBJECT_ID_SIZE]);
/* Is the key @id an origin of a stored object? */
bool view_origin_has_copies(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                            const uint8_t id[OBJECT_ID_SIZE]);
/* The restrictions that the destroyed key @id leaves on @copy, whose origin it is. */
struct tombstone view_origin_remains(const struct view *view,
                                     const uint8_t partition[PARTITION_ID_SIZE],
                                     const struct object *copy, const uint8_t id[OBJECT_ID_SIZE]);

/* view_named_may() for @key and each of its origins or their tombstones, so that no copy outlives a
 * restriction. Errors: QH_EKEYUSE, with *ret_why. */
QH_RESULT view_origin_may(const struct view *view, const struct directory_partition *partition,
                          const struct object *key, enum object_use use, bool was_newest,
                          uint64_t now_unix_s, const char **ret_why);

/* The marks of @object, of its version and of all its origins: bits of enum object_mark. */
unsigned view_origin_marks(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                           const struct object *object);

/* Give @object the marks of its origins, so that the rules of hsm/object.h see them. If it has
 * ORIGINS_MAX origins, it loses the nearest one that was destroyed, is not a root, and adds no
 * restriction. So an application can replace a key by its copy any number of times.
 *
 * *ret_object is NULL if @object needs no change.
 * Errors: QH_EAPPROVAL (a session object of a key that is marked for approvals), QH_ELIMIT,
 * QH_ENOMEM, QH_ESYSTEM. Owns: object_free(). */
QH_RESULT view_origin_apply(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                            const struct object *object, struct object **ret_object);

#endif
