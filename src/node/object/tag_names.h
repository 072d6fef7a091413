/* Keeps the names in the tags of objects (base/tags.h) unique in their partition. A new name also
 * differs from the label of each other key, and from each name with versions.
 *
 * The view tells whether a name is taken. Another node may give the name away at the same time, so
 * each change that gives a name also compares and writes the record s/name/<hash of the name>. One
 * of two such changes then fails, and is built again. There are TAG_NAMES_GUARDS of these records
 * for the whole cluster, so nothing has to remove them.
 *
 * An object that returns from the trash or from a backup keeps its names, because refusing it could
 * lose a key. Thread: control, inside view_enter(). */
#ifndef QH_NODE_OBJECT_TAG_NAMES_H
#define QH_NODE_OBJECT_TAG_NAMES_H

#include "hsm/object.h"
#include "node/change/change.h"

#define TAG_NAMES_GUARDS 1024u

struct tag_names_claim {
    const struct object *before; /* NULL: the object is new */
    const struct object *after;
    const struct object *giver; /* another object as the same change leaves it, or NULL */
};

/* Errors: QH_EEXIST, QH_ELIMIT, QH_ETEMPLATE, QH_EUNSUPPORTED; each sets *ret_detail. */
QH_RESULT tag_names_claim(const struct request *request, const struct store *store,
                          const struct tag_names_claim *claim, struct change_list *changes,
                          const char **ret_detail);

/* Has @other all names of @object? */
bool tag_names_are_among(const struct object *object, const struct object *other);

/* Refuse a key that has such a name as a version, because all later versions would inherit it.
 * Also refuse a key that is handed out. @key may be NULL. Errors: QH_ETEMPLATE, with *ret_detail.
 */
QH_RESULT tag_names_check_version(const struct object *key, const char **ret_detail);

#endif
