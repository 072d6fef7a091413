/* Adapts a search to the versions of names (hsm/named.h), in two ways.
 *
 * After a fork, libp11 and pkcs11-provider search for their key again, by its CKA_ID and the label
 * that it had. A rotation may have changed that label. If such a search finds nothing, it is
 * therefore repeated for the versions with this id that have had the label. If that also finds
 * nothing, a label FOLDER/LABEL is split for a last search.
 *
 * A search by series lists the versions of a name, and its callers take the last one for the
 * newest. It leaves pending versions out, unless it asks for CKA_QUADHSM_PENDING.
 *
 * Thread: any, inside view_enter(). */
#ifndef QH_NODE_OBJECT_FIND_VERSIONS_H
#define QH_NODE_OBJECT_FIND_VERSIONS_H

#include "node/object/object_context.h"
#include "node/view/view.h"

/* Zeroed at first, and kept over the slices of one page. */
struct find_versions {
    bool has_id_and_label, by_former_label;
    bool may_spell, is_spelled; /* The next search splits the label, or this one does. */
    /* The others are valid for one slice. */
    const struct object_context *context;
    bool hides_pending;
    struct bytes label;
    bool (*admits)(void *data, const struct object *object); /* the query's own criterion */
    void *data;
};

/* Call these two for each slice, before and after find_filter_attach(). A repeated search loses the
 * label of its @template, whose list is @room. */
void find_versions_read(struct find_versions *versions, struct attribute *room,
                        struct attributes *template);
void find_versions_attach(struct find_versions *versions, const struct object_context *context,
                          struct view_query *query);
/* Call this if the search has found nothing. Returns true if it must be repeated from its start. */
bool find_versions_try_former(struct find_versions *versions);

#endif
