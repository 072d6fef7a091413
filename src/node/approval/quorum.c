/* Finds the mark for approvals in a request. */
#include "node/approval/quorum.h"

#include "base/cryptoki.h"
#include "node/request/node.h"

static bool names_mark(Quadhsm__Attribute *const *template, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (template[i] -> type == CKA_QUADHSM_APPROVAL &&
                               template[i] -> value.len == 1 && template[i] -> value.data[0] != 0) {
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

QH_RESULT approval_quorum_mark(const struct request *request, const char **ret_detail)
{
    if (view_directory(request->node->view)->approvals_needed > 0 || !marks_key(request->message)) {
        return QH_OK;
    }
    *ret_detail = "nobody could approve uses of this key: the security officer first switches "
                  "approvals on with quadhsm approval policy";
    return QH_EINVAL;
}
