/* Decides whether a change needs an approval. */
#include "node/approval/judge.h"

#include "node/request/node.h"
#include "wire/kind.h"
#include "wire/operation.h"

Quadhsm__ApprovalKind approval_judge(const struct request *request, const struct store *store,
                                     const struct change_list *list)
{
    const Quadhsm__Request *message = request->message;

    (void)store;
    (void)list;
    if (request->approval != QUADHSM__APPROVAL_KIND__APPROVAL_NONE) {
        return request->approval;
    }
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_USER_SET:
        return message->user_set->role == QUADHSM__ROLE__ROLE_SO
                   ? QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS
                   : QUADHSM__APPROVAL_KIND__APPROVAL_NONE;
    case QUADHSM__REQUEST__OP_USER_REMOVE:
        return message->user_remove->role == QUADHSM__ROLE__ROLE_SO
                   ? QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS
                   : QUADHSM__APPROVAL_KIND__APPROVAL_NONE;
    case QUADHSM__REQUEST__OP_BACKUP_SETTINGS:
        /* A change of the retention time gives nobody access to keys. */
        return message->backup_settings->key.len > 0 ? QUADHSM__APPROVAL_KIND__APPROVAL_RECOVER
                                                     : QUADHSM__APPROVAL_KIND__APPROVAL_NONE;
    case QUADHSM__REQUEST__OP_TOKEN_CREATE:
        /* A witness gets no key. */
        return node_kind_has_master_key(wire_kind(&message->token_create->base))
                   ? QUADHSM__APPROVAL_KIND__APPROVAL_NODES
                   : QUADHSM__APPROVAL_KIND__APPROVAL_NONE;
    case QUADHSM__REQUEST__OP_PARTITION_INIT:
        /* Initializing a partition destroys its objects. */
        return view_object_count(request->node->view, message->partition.data) > 0
                   ? QUADHSM__APPROVAL_KIND__APPROVAL_DELETE
                   : QUADHSM__APPROVAL_KIND__APPROVAL_NONE;
    default:
        return operation_find(message->op_case)->approval;
    }
}
