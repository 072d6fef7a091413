/* Keeps the label by which applications find a name. The name object owns it (NAMED_RETURN_LABEL):
 * it is the label that the key of the newest version was last given. Each new version gets it, and
 * the version before gets NAME:vN. A version with any other label keeps that one. The
 * public halves pass on a label of their own in the same way. The certificates of versions follow
 * in the same change, whichever operation makes another version the newest.
 *
 * The name object of an older build does not state the label, and neither does one whose label is
 * longer than LABELS_KEPT_SIZE_MAX. The label of the last version then counts.
 *
 * Thread: control, inside view_enter(). Errors: those of edits_amend(), unless stated. */
#ifndef QH_NODE_OBJECT_LABELS_H
#define QH_NODE_OBJECT_LABELS_H

#include "node/object/edits.h"

#define LABELS_KEPT_SIZE_MAX 1024u /* bytes; the name object has room for them in any case */

/* If @part is a half of its name's newest version, make its label that of the name. */
QH_RESULT labels_adopt(struct edits *edits, const struct object *part);
/* The same for a part that is about to be removed, unless the name states its label. */
QH_RESULT labels_keep(struct edits *edits, const struct object *part);

/* The two halves of a change of the newest version of @head to @version. The name object is written
 * between them, so that readers of the view always find the label. */
struct labels_move {
    uint64_t from, to;
    bool retires; /* The version @from has the name's label. */
    bool lacked;  /* The version @from has no key. */
};
QH_RESULT labels_give(struct edits *edits, struct amendment *head, uint64_t version,
                      struct labels_move *ret_move);
QH_RESULT labels_take(struct edits *edits, const struct object *head, struct labels_move move);
/* Take the label of the newest version's part at @place, which exists, from older versions. One of
 * them may have come back with the label that it had as the newest one. */
QH_RESULT labels_retire_namesakes(struct edits *edits, struct named_place place);
/* Call this when @object has come back. If it is a certificate of a version, or the key of one, the
 * certificates of that name get the labels of their versions. */
QH_RESULT labels_sort_certificates(struct edits *edits, const struct object *object);

/* Call @visit with each object of this class that has @label in the view, and the same folder as
 * @key, until it returns an error. Errors: those of @visit and view_find(). Thread: any, inside
 * view_enter(). */
QH_RESULT labels_visit(const struct object_context *context, const struct object *key,
                       struct bytes label, CK_OBJECT_CLASS object_class,
                       enum qh_err (*visit)(void *data, const struct view_object *found),
                       void *data);

#endif
