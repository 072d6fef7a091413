/* Finds names and their versions (hsm/named.h) in the view, and judges a key by its state, its name
 * and its origins as they are now. Thread: any, inside view_enter(). */
#ifndef QH_NODE_VIEW_VIEW_NAMED_H
#define QH_NODE_VIEW_VIEW_NAMED_H

#include "hsm/named.h"
#include "node/view/view.h"

/* These three return NULL if there is no such object. */
const struct view_object *view_named_head(const struct view *view,
                                          const struct directory_partition *partition,
                                          struct bytes name);
const struct view_object *view_named_version(const struct view *view,
                                             const struct directory_partition *partition,
                                             const struct object *head, uint64_t version,
                                             enum key_name_part part);
/* The secret or private key of the highest version that still has one. */
const struct view_object *view_named_last(const struct view *view,
                                          const struct directory_partition *partition,
                                          const struct object *head);

/* The name object that @key belongs to, or NULL. */
const struct view_object *view_named_head_of(const struct view *view,
                                             const struct directory_partition *partition,
                                             const struct object *key);

/* lifecycle_may() and named_may() for @key and each of its origins, so that no copy outlives a
 * restriction. Errors: QH_EKEYUSE, with *ret_why. */
QH_RESULT view_named_may(const struct view *view, const struct directory_partition *partition,
                         const struct object *key, enum object_use use, bool was_newest,
                         uint64_t now_unix_s, const char **ret_why);

#endif
