/* Decides whether a change needs an approval. gate.h holds the change back until it has one.
 *
 * The row of the operation (wire/operation.h) states the effects that the change can lead to. If
 * they depend on the arguments or on the records, the judge in its descriptor narrows them. The
 * change needs an approval if the policy guards one of the remaining effects (wire/effect.h).
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_APPROVAL_JUDGE_H
#define QH_NODE_APPROVAL_JUDGE_H

#include "node/control/change_list.h"
#include "node/request/descriptor.h"
#include "wire/effect.h"

/* Other changes wait while a judge searches for a marked key. It therefore assumes one among more
 * objects than these. */
#define JUDGE_OBJECTS_MAX 10000u
#define JUDGE_OPENS_MAX 100u /* objects that the view lacks, so that each must be opened */

/* Return the kind of approval that the change in @list needs, or APPROVAL_NONE. The change was just
 * built for @request. This adds compares to @list, so that the change is refused if the policy or
 * another fact of the judgment is no longer true when the change is applied. */
Quadhsm__ApprovalKind approval_judge(const struct request *request, const struct store *store,
                                     struct change_list *list);

/* Has this key of the request's partition, or one of its origins, the mark for approvals? Thread:
 * any, inside view_enter(). */
bool approval_guards(const struct request *request, const struct object *object);

/* ---- For judges. A judge that cannot read a fact assumes the worst. */

struct judgment {
    unsigned effects;
    Quadhsm__ApprovalKind kind;
};

/* A change that was built, and is not proposed yet. */
struct trial {
    const struct request *request;
    const Quadhsm__Request *message;
    const struct directory *directory;
    const struct store *store;
    struct change_list *list;
    struct judgment worst; /* as the row of the operation states it */
};

extern const struct judgment judge_harmless, judge_loses, judge_loses_marked;

/* Otherwise the change has all effects of its operation. */
struct judgment judge_harmless_if(const struct trial *trial, bool condition);
/* A damaged object cannot be used, so it has no mark. */
bool judge_is_sealed_marked(const struct trial *trial, const uint8_t *partition_id,
                            const uint8_t *id, struct bytes value);
/* Has this object of the request's partition the mark for approvals? */
bool judge_is_marked(const struct trial *trial, const uint8_t *id);
/* The settings of a name decide what its keys may do, so the mark of its last key guards them. */
bool judge_is_name_marked(const struct trial *trial, const struct view_object *head);
/* A PIN also gives access to objects that return. A partition is therefore not empty while it has
 * destroyed objects, an unfinished restore from a backup, or an open approval of such a restore. */
bool judge_is_empty(const struct trial *trial);
/* Judge the loss of all objects of @partition, or of the cluster if that is NULL. The search for a
 * marked key is left out if the loss needs an approval anyway. */
struct judgment judge_loss(const struct trial *trial, const uint8_t *partition, bool with_trash);
/* The judge of a change that is harmless while the request's partition is empty. */
struct judgment judge_by_objects(const struct trial *trial);

#endif
