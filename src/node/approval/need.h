/* Decides which uses and exports of keys need an approval, and writes the text about them that
 * officers read. approval_use.h says how an approval is spent. Thread: any. */
#ifndef QH_NODE_APPROVAL_NEED_H
#define QH_NODE_APPROVAL_NEED_H

#include "hsm/directory.h"
#include "hsm/object.h"
#include "node/approval/sentence.h"
#include "node/request/request.h"

/* Does the policy require an approval of this kind? */
bool approval_wanted(const struct directory *directory, Quadhsm__ApprovalKind kind);

/* What to do about a session object whose origin has the mark for approvals. */
extern const char approval_session_refused[];

/* Does this request have to spend an approval before it uses the key? Inside view_enter(). */
bool approval_use_needed(const struct request *request, const struct object *object);
/* The same for a key of the store that is named by its id. Not inside view_enter(). */
bool approval_use_needed_ref(const struct request *request, const Quadhsm__ObjectRef *ref);
/* Does the policy require an approval before @key leaves the cluster? Keys that were never in the
 * store belong to the application and need none. Inside view_enter(). */
bool approval_export_needed(const struct request *request, const struct object *key);
/* The key that is to leave the cluster, and a text that says who will be able to open it. */
struct approval_export {
    uint8_t key[OBJECT_ID_SIZE];
    struct sentence sentence;
    uint8_t legacy[SEAL_MAC_SIZE]; /* the subject for older nodes (legacy.h) */
};
/* @wrapping is NULL for a key that is handed out. Inside view_enter().
 * Errors: QH_EAPPROVAL (a session key has no name that officers could sign), and those
 * of sentence_of_export(). Owns: free(). */
QH_RESULT approval_export_describe(const struct request *request, const struct object *key,
                                   const struct object *wrapping,
                                   struct approval_export **ret_export);

/* Refuse to give a key CKA_QUADHSM_APPROVAL while approvals are off, because nobody could use the
 * key. Inside view_enter(). Errors: QH_EINVAL, with a static detail. */
QH_RESULT approval_mark_check(const struct request *request, const char **ret_detail);

#endif
