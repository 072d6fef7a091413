/* Builds the answers to requests about partitions. */
#include "node/partition/partition_info.h"

#include "base/clock.h"
#include "hsm/ticket.h"
#include "node/login/user_list.h"
#include "node/request/node.h"
#include "wire/frame.h"

_Static_assert((int)OBJECT_EXPORT_WRAPPED == (int)QUADHSM__EXPORT__EXPORT_WRAPPED, "export");
_Static_assert((int)OBJECT_EXPORT_NEVER == (int)QUADHSM__EXPORT__EXPORT_NEVER, "export");
_Static_assert((int)OBJECT_EXPORT_CLEAR == (int)QUADHSM__EXPORT__EXPORT_CLEAR, "export");

static Quadhsm__RoleInfo *make_role(const struct directory *directory,
                                    const struct directory_partition *partition, enum hsm_role role)
{
    const struct directory_role *auth = &partition->roles[role];
    Quadhsm__RoleInfo *info = wire_message_new(&quadhsm__role_info__descriptor);

    if (info == NULL) {
        return NULL;
    }
    info->role = (Quadhsm__Role)role;
    info->ready =
        auth->verifier[0] != '\0' || directory_role_has_users(directory, partition->id, role);
    info->locked = user_list_is_locked(partition, role, &auth->logins);
    info->failed = auth->logins.failed;
    info->epoch = auth->epoch;
    info->overlap_until_unix_ms = ticket_overlap_lasts(auth->old_until_unix_ms, clock_unix_ms())
                                      ? auth->old_until_unix_ms
                                      : 0;
    return info;
}

static QH_RESULT fill_roles(const struct directory *directory,
                            const struct directory_partition *partition,
                            Quadhsm__PartitionInfo *info)
{
    info->roles = wire_zalloc(HSM_ROLES * sizeof(Quadhsm__RoleInfo *));
    if (info->roles == NULL) {
        return QH_ENOMEM;
    }
    for (enum hsm_role role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
        info->roles[info->n_roles] = make_role(directory, partition, role);
        if (info->roles[info->n_roles] == NULL) {
            return QH_ENOMEM;
        }
        info->n_roles++;
    }
    return QH_OK;
}

Quadhsm__PartitionInfoList *partition_info_begin(struct request *request, size_t room)
{
    Quadhsm__PartitionInfoList *list =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_PARTITIONS);

    if (list == NULL) {
        return NULL;
    }
    list->partitions_max = view_directory(request->node->view)->partitions_max;
    list->partitions = wire_zalloc((room + 1) * sizeof(Quadhsm__PartitionInfo *));
    return list->partitions != NULL ? list : NULL;
}

void partition_info_count(Quadhsm__PartitionInfo *info, const struct view *view,
                          const struct directory_partition *partition)
{
    info->object_count = view_object_count(view, partition->id);
    info->keys_case = QUADHSM__PARTITION_INFO__KEYS_KEY_COUNT;
    info->key_count = view_key_count(view, partition->id);
    info->returning = partition->returning;
}

QH_RESULT partition_info_add(Quadhsm__PartitionInfoList *list, const struct view *view,
                             const struct directory_partition *partition)
{
    Quadhsm__PartitionInfo *info = wire_message_new(&quadhsm__partition_info__descriptor);

    if (info == NULL) {
        return QH_ENOMEM;
    }
    list->partitions[list->n_partitions++] = info;
    info->partition = wire_bytes((struct bytes){partition->id, PARTITION_ID_SIZE});
    info->name = wire_string(partition->name);
    info->serial = wire_string(partition->serial);
    partition_info_count(info, view, partition);
    info->revision = partition->mod_revision;
    info->claimable = partition->claimable && info->object_count == 0;
    if (info->partition.data == NULL || info->name == NULL || info->serial == NULL ||
        !rules_write(&partition->rules, &info->base)) {
        return QH_ENOMEM;
    }
    return fill_roles(view_directory(view), partition, info);
}
