/* Finds names and their versions (hsm/named.h) in the view, and judges a key by its state, its
 * version and its name as they are now. Thread: any, inside view_enter(). */
#ifndef QH_NODE_VIEW_VIEW_NAMED_H
#define QH_NODE_VIEW_VIEW_NAMED_H

#include "hsm/named.h"
#include "node/view/view.h"

/* These three return NULL if there is no such object. */
const struct view_object *view_named_head(const struct view *view,
                                          const struct directory_partition *partition,
                                          struct bytes name);
const struct view_object *view_named_part(const struct view *view,
                                          const uint8_t partition[PARTITION_ID_SIZE],
                                          struct named_place place);
/* The secret or private key of the highest version that still has one. */
const struct view_object *view_named_last(const struct view *view,
                                          const struct directory_partition *partition,
                                          const struct object *head);
/* That of the highest pending version that is neither deactivated nor compromised, or NULL. */
const struct view_object *view_named_pending(const struct view *view,
                                             const struct directory_partition *partition,
                                             const struct object *head);

/* The secret or private key of the version whose public half or HMAC key @object is, or NULL. */
const struct view_object *view_named_key_of(const struct view *view,
                                            const uint8_t partition[PARTITION_ID_SIZE],
                                            const struct object *object);
/* The name object that @key belongs to, or NULL. */
const struct view_object *view_named_head_of(const struct view *view,
                                             const struct directory_partition *partition,
                                             const struct object *key);

/* lifecycle_may() and named_may() for @key alone; view_origin_may() adds its origins. A part is
 * also judged by the key of its version, because an older node changes only that one.
 * Errors: QH_EKEYUSE, with *ret_why. */
QH_RESULT view_named_may(const struct view *view, const struct directory_partition *partition,
                         const struct object *key, enum object_use use, bool was_newest,
                         uint64_t now_unix_s, const char **ret_why);

#endif
