/* Keeps a name whole while its objects change: the parts of a version agree, the newest version has
 * the label, and no key outlives its name object. Thread: control, inside view_enter().
 *
 * Errors of all functions: those of edits_amend(). */
#ifndef QH_NODE_OBJECT_PARTS_H
#define QH_NODE_OBJECT_PARTS_H

#include "node/object/edits.h"

/* Do new versions get random ids? Otherwise older nodes must be able to compute them. */
bool parts_have_own_ids(const struct request *request);

/* A version below one of the minimums of @head cannot become the newest one. */
bool parts_may_lead(const struct object *head, uint64_t version);
/* Make @version the newest one of *head, and give it the labels of the one before. */
QH_RESULT parts_make_newest(struct edits *edits, const struct object **head, uint64_t version,
                            uint64_t rotated_unix_s);
/* Take CKA_QUADHSM_PENDING from *part, which may be NULL. */
QH_RESULT parts_end_pending(struct edits *edits, const struct object **part);

/* Pass a client's @changes of @part on to the other parts of its version (lifecycle_share()). */
QH_RESULT parts_share(struct edits *edits, const struct object *part, struct attributes changes);
/* Give *part the restrictions of the other parts of its version. */
QH_RESULT parts_restrict(struct edits *edits, const struct object **part);
/* The same for a part that has come back into its name, which also remembers removed parts. */
QH_RESULT parts_restrict_returned(struct edits *edits, const struct object **part);

/* Remove the object @id, which may be damaged. Every path that ends a single object calls this. If
 * it is the key of the newest version, the highest older one that is not pending takes over.
 * Errors: also QH_EREADONLY, with a detail (CKA_DESTROYABLE, or a name object that has keys). */
QH_RESULT parts_remove(struct edits *edits, const uint8_t id[OBJECT_ID_SIZE],
                       const char **ret_detail);

#endif
