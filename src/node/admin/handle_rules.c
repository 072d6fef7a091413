/* Reads and changes the rules of partitions, for the officers of the cluster and of the
 * partition. */
#include "node/admin/handlers.h"
#include "node/admin/partition_info.h"
#include "node/admin/policy.h"
#include "node/request/node.h"

static const char no_partition[] = "there is no such partition any more";

static struct policy_change change_of(const Quadhsm__PartitionRules *message)
{
    return (struct policy_change){
        .rules = message->rules,
        .revision = message->revision,
        .sets_export = message->leaving_case == QUADHSM__PARTITION_RULES__LEAVING_EXPORT,
        .sets_staleness =
            message->staleness_case == QUADHSM__PARTITION_RULES__STALENESS_MAX_STALENESS_S,
        .sets_legacy = message->weak_case == QUADHSM__PARTITION_RULES__WEAK_LEGACY,
        .export = (uint32_t)message->export,
        .max_staleness_s = message->max_staleness_s,
        .legacy = message->legacy,
    };
}

static bool only_reads(const struct policy_change *change)
{
    return change->rules == NULL && !change->sets_export && !change->sets_staleness &&
           !change->sets_legacy;
}

static void answer_rules(struct request *request)
{
    const struct view *view = request->node->view;
    const struct directory_partition *partition;
    Quadhsm__PartitionInfoList *list;
    enum qh_err err = QH_ENOTFOUND;

    view_enter();
    partition = directory_partition(view_directory(view), request->message->partition.data);
    if (partition != NULL) {
        list = partition_info_begin(request, 1);
        err = list != NULL ? partition_info_add(list, view_directory(view), partition,
                                                view_object_count(view, partition->id))
                           : QH_ENOMEM;
    }
    view_leave();
    request_answer(request, err, err == QH_ENOTFOUND ? no_partition : NULL);
}

static enum qh_err build_rules(struct request *request, const struct store *store,
                               struct change_list *list, const char **ret_detail)
{
    struct policy_change change = change_of(request->message->partition_rules);
    const struct directory_partition *partition =
        directory_partition(view_directory(request->node->view), request->message->partition.data);

    if (partition == NULL) {
        *ret_detail = no_partition;
        return QH_ENOTFOUND;
    }
    return policy_build(request, store, partition, &change, list, ret_detail);
}

void handle_partition_rules(struct request *request)
{
    struct policy_change change = change_of(request->message->partition_rules);

    if (only_reads(&change)) {
        answer_rules(request);
    } else {
        change_run(request, build_rules);
    }
}
