/* Builds the answers to requests about partitions. */
#include "node/partition/partition_info.h"

#include "base/clock.h"
#include "hsm/ticket.h"
#include "node/login/role_record.h"
#include "node/login/user_list.h"
#include "node/request/node.h"
#include "wire/frame.h"

_Static_assert((int)OBJECT_EXPORT_WRAPPED == (int)QUADHSM__EXPORT__EXPORT_WRAPPED, "export");
_Static_assert((int)OBJECT_EXPORT_NEVER == (int)QUADHSM__EXPORT__EXPORT_NEVER, "export");
_Static_assert((int)OBJECT_EXPORT_CLEAR == (int)QUADHSM__EXPORT__EXPORT_CLEAR, "export");

static bool add_role(Quadhsm__PartitionInfo *answer, const struct directory *directory,
                     const struct directory_partition *partition, enum hsm_role role)
{
    const struct directory_role *auth = &partition->roles[role];
    Quadhsm__RoleInfo *info =
        request_append_message(&answer->roles, &answer->n_roles, &quadhsm__role_info__descriptor);

    if (info == NULL) {
        return false;
    }
    info->role = (Quadhsm__Role)role;
    info->ready =
        auth->verifier[0] != '\0' || directory_role_has_users(directory, partition->id, role);
    info->locked = user_list_is_locked(directory, partition, role, &auth->logins);
    info->failed = auth->logins.failed;
    info->epoch = auth->epoch % ROLE_RECORD_COUNTS;
    info->overlap_until_unix_ms = ticket_overlap_lasts(auth->old_until_unix_ms, clock_unix_ms())
                                      ? auth->old_until_unix_ms
                                      : 0;
    return true;
}

Quadhsm__PartitionInfoList *partition_info_begin(struct request *request, size_t room)
{
    Quadhsm__PartitionInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_PARTITIONS, room);

    if (list != NULL) {
        list->partitions_max = view_directory(request->node->view)->partitions_max;
    }
    return list;
}

void partition_info_fill(Quadhsm__PartitionInfo *info, const struct view *view,
                         const struct directory_partition *partition)
{
    info->partition = wire_bytes((struct bytes){partition->id, PARTITION_ID_SIZE});
    info->name = wire_string(partition->name);
    info->serial = wire_string(partition->serial);
    info->revision = partition->mod_revision;
    info->object_count = view_object_count(view, partition->id);
    info->keys_case = QUADHSM__PARTITION_INFO__KEYS_KEY_COUNT;
    info->key_count = view_key_count(view, partition->id);
    info->returning = partition->returning || partition->incomplete;
    info->incomplete = partition->incomplete;
}

QH_RESULT partition_info_add(Quadhsm__PartitionInfoList *list, const struct view *view,
                             const struct directory_partition *partition)
{
    Quadhsm__PartitionInfo *info = wire_message_new(&quadhsm__partition_info__descriptor);

    if (info == NULL) {
        return QH_ENOMEM;
    }
    list->partitions[list->n_partitions++] = info;
    partition_info_fill(info, view, partition);
    info->claimable = partition->claimable && info->object_count == 0;
    if (info->partition.data == NULL || info->name == NULL || info->serial == NULL ||
        !rules_write(&partition->rules, &info->base)) {
        return QH_ENOMEM;
    }
    for (enum hsm_role role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
        if (!add_role(info, view_directory(view), partition, role)) {
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}
