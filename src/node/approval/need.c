/* Decides which uses and exports of keys need an approval, and describes them. */
#include "node/approval/need.h"

#include <stdlib.h>

#include "base/cryptoki.h"
#include "node/approval/judge.h"
#include "node/approval/legacy.h"
#include "node/request/node.h"

bool approval_wanted(const struct directory *directory, Quadhsm__ApprovalKind kind)
{
    return kind != QUADHSM__APPROVAL_KIND__APPROVAL_NONE && directory->approvals_needed > 0 &&
           (kind == QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS ||
            (directory->approval_kinds & (1u << kind)) != 0);
}

/* ---- requests that need an approval ---- */

const char approval_session_refused[] =
    "this session object is a copy of a key whose uses officers approve: use the key in the token";

/* A verification needs no approval, because it reveals no more than the signature does. */
static bool verifies(const Quadhsm__Request *message)
{
    if (message->op_case == QUADHSM__REQUEST__OP_USE_LONG) {
        return message->use_long->use->kind == QUADHSM__USE_KIND__USE_VERIFY;
    }
    return message->op_case == QUADHSM__REQUEST__OP_USE &&
           message->use->kind == QUADHSM__USE_KIND__USE_VERIFY;
}

bool approval_use_needed(const struct request *request, const struct object *object)
{
    return !request->approved && approval_guards(request, object) && !verifies(request->message);
}

bool approval_use_needed_ref(const struct request *request, const Quadhsm__ObjectRef *ref)
{
    const struct view_object *found;

    if (request->approved || ref->id.len != OBJECT_ID_SIZE) {
        return false; /* key_use_open() refuses a session copy of a marked key */
    }
    VIEW_SCOPED;
    found = view_object(request->node->view, request->message->partition.data, ref->id.data);
    return found != NULL && approval_use_needed(request, found->object);
}

bool approval_export_needed(const struct request *request, const struct object *key)
{
    return !request->approved && object_is_stored(key) &&
           approval_wanted(view_directory(request->node->view),
                           QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT);
}

/* ---- keys that get the mark ---- */

static bool names_mark(Quadhsm__Attribute *const *attributes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (attributes[i]->type == CKA_QUADHSM_APPROVAL && attributes[i]->value.len == 1 &&
            attributes[i]->value.data[0] != 0) {
            return true;
        }
    }
    return false;
}

static bool marks_key(const Quadhsm__Request *message)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_CREATE:
        return names_mark(message->create->template_, message->create->n_template_);
    case QUADHSM__REQUEST__OP_GENERATE:
        return names_mark(message->generate->template_, message->generate->n_template_) ||
               names_mark(message->generate->private_template,
                          message->generate->n_private_template);
    case QUADHSM__REQUEST__OP_REPLACE:
        return names_mark(message->replace->generate->template_,
                          message->replace->generate->n_template_);
    case QUADHSM__REQUEST__OP_SET_ATTRIBUTES:
        return names_mark(message->set_attributes->template_, message->set_attributes->n_template_);
    case QUADHSM__REQUEST__OP_COPY:
        return names_mark(message->copy->template_, message->copy->n_template_);
    case QUADHSM__REQUEST__OP_UNWRAP:
        return names_mark(message->unwrap->template_, message->unwrap->n_template_);
    case QUADHSM__REQUEST__OP_DERIVE:
        return names_mark(message->derive->template_, message->derive->n_template_);
    case QUADHSM__REQUEST__OP_ENCAPSULATE:
        return names_mark(message->encapsulate->template_, message->encapsulate->n_template_);
    case QUADHSM__REQUEST__OP_DECAPSULATE:
        return names_mark(message->decapsulate->template_, message->decapsulate->n_template_);
    default:
        return false;
    }
}

QH_RESULT approval_mark_check(const struct request *request, const char **ret_detail)
{
    if (view_directory(request->node->view)->approvals_needed > 0 || !marks_key(request->message)) {
        return QH_OK;
    }
    *ret_detail = "nobody could approve uses of this key: the security officer first switches "
                  "approvals on with quadhsm approval policy";
    return QH_EINVAL;
}

/* ---- exports ---- */

static bool can_be_named(const struct object *wrapping)
{
    return wrapping->token || (wrapping->object_class == CKO_PUBLIC_KEY &&
                               object_attribute(wrapping, CKA_PUBLIC_KEY_INFO) != NULL);
}

QH_RESULT approval_export_describe(const struct request *request, const struct object *key,
                                   const struct object *wrapping,
                                   struct approval_export **ret_export)
{
    const struct attribute *unique = object_attribute(key, CKA_UNIQUE_ID);
    struct approval_export *export;
    enum qh_err err;

    if (!key->token || unique == NULL || (wrapping != NULL && !can_be_named(wrapping))) {
        return QH_EAPPROVAL;
    }
    export = calloc(1, sizeof *export);
    if (export == NULL) {
        return QH_ENOMEM;
    }
    err = object_unique_id(unique->value, export->key) ? QH_OK : QH_EAPPROVAL;
    if (err == QH_OK && wrapping != NULL) {
        err = approval_legacy_export(request, key, wrapping, export->legacy);
    }
    if (err == QH_OK) {
        err = sentence_of_export(request, key, wrapping, &export->sentence);
    }
    if (err != QH_OK) {
        free(export);
        return err;
    }
    *ret_export = export;
    return QH_OK;
}
