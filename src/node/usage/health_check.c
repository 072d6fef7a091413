/* Answers health checks. See health_check.h. */
#include "node/usage/health_check.h"

#include "hsm/succession.h"
#include "node/request/descriptor.h"
#include "node/request/node.h"
#include "node/usage/usage.h"

static bool is_older_form(const Quadhsm__Request *message)
{
    return message->op_case == QUADHSM__REQUEST__OP_USER_LIST && message->ticket.len == 0;
}

bool health_check_is(const Quadhsm__Request *message)
{
    return message->op_case == QUADHSM__REQUEST__OP_HEALTH_CHECK || is_older_form(message);
}

QH_RESULT health_check_usage_log(const struct request *request, const char **ret_detail)
{
    VIEW_SCOPED;
    const struct node *node = request->node;
    const struct directory_partition *partition =
        directory_partition(view_directory(node->view), request->message->partition.data);
    enum qh_err err;

    if (partition == NULL || node->usage == NULL) {
        return QH_OK;
    }
    err = usage_judge(node->usage, &partition->rules);
    if (err != QH_OK) {
        *ret_detail = err == QH_EBUSY ? NODE_DISK_STALLED : USAGE_UNRECORDED;
    }
    return err;
}

static bool is_idle_successor(const struct request *request)
{
    VIEW_SCOPED;
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client = directory_client_of(directory, request->fingerprint);

    return client != NULL &&
           succession_is_idle(directory, client, request->message->partition.data);
}

static void handle_health_check(struct request *request)
{
    const char *detail = NULL;
    enum qh_err err = health_check_usage_log(request, &detail);

    if (err == QH_OK && is_idle_successor(request)) {
        detail = "this gateway replaces a revoked one, and has no user in the partition yet: the "
                 "partition officer runs quadhsm gateway reassign";
        err = QH_EREFUSED;
    }
    request_answer(request, err, detail);
}

const struct descriptor descriptor_health_check = {.handle = handle_health_check};
