/* Records a partition officer's decision about the users of revoked gateways (hsm/succession.h). */
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "node/access/revoked.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "wire/frame.h"

#define REASSIGN_GATEWAYS_MAX 32u

/* A NULL @successor declines. */
static QH_RESULT put_decision(const struct request *request, const struct succession *succession,
                              const struct directory_client *successor, struct change_list *list)
{
    Qhrec__RevokedGateway__Decision decision = QHREC__REVOKED_GATEWAY__DECISION__INIT;
    struct record_key key = record_key_succession(succession->revoked.id);
    MESSAGE_SCOPED Qhrec__RevokedGateway *record = NULL;
    MEMORY_SCOPED Qhrec__RevokedGateway__Decision **decisions = NULL;
    Qhrec__RevokedGateway changed;
    enum qh_err err = control_load_record(request->node->control, &key,
                                          &qhrec__revoked_gateway__descriptor, &record);

    if (err != QH_OK) {
        return err;
    }
    decisions = calloc(record->n_decisions + 1, sizeof(Qhrec__RevokedGateway__Decision *));
    if (decisions == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; i < record->n_decisions; i++) {
        decisions[i] = record->decisions[i];
    }
    decision.partition = request->message->partition;
    if (successor != NULL) {
        decision.successor = wire_lend((struct bytes){successor->id, CLIENT_ID_SIZE});
    }
    changed = *record;
    changed.decisions = decisions;
    changed.decisions[changed.n_decisions++] = &decision;
    return change_update_record(list, request->node->control, &key, &changed.base);
}

static QH_RESULT find_successor(const struct directory *directory,
                                const struct succession_wait *wait,
                                const struct directory_client **ret_successor,
                                const char **ret_detail)
{
    const struct directory_client *client = directory_client_by_name(directory, wait->gateway);

    if (client == NULL || !client->gateway ||
        (wait->roles & ~directory_client_roles(client, wait->partition->id)) != 0) {
        *ret_detail =
            explain_text("no gateway %s may use the partition in the roles of the users that wait: "
                         "the security officer runs quadhsm client enroll NAME --gateway --out "
                         "DIR, or quadhsm client grant NAME --partition P",
                         wait->gateway);
        return QH_ENOTFOUND;
    }
    *ret_successor = client;
    return QH_OK;
}

/* After several replacements in a row, users can wait for several gateways of one name. */
static QH_RESULT decide(const struct request *request, const struct succession_wait *wait,
                        struct change_list *list, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *successor = NULL;
    enum qh_err err = QH_OK;

    if (wait->user_count == 0) {
        *ret_detail = "no user of the partition waits for one of the named gateways: see quadhsm "
                      "user list";
        return QH_ENOTFOUND;
    }
    if (!request->message->gateway_reassign->decline) {
        err = find_successor(directory, wait, &successor, ret_detail);
    }
    for (unsigned i = 0; err == QH_OK && i < directory->succession_count; i++) {
        const struct succession *succession = &directory->successions[i];

        if (strcmp(succession->revoked.name, wait->gateway) == 0 &&
            succession_is_awaited_in(directory, succession, wait->partition)) {
            err = put_decision(request, succession, successor, list);
        }
    }
    return err;
}

static enum qh_err build_reassign(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    const Quadhsm__GatewayReassign *reassign = request->message->gateway_reassign;
    const struct directory_partition *partition =
        directory_partition(directory, request->message->partition.data);
    Quadhsm__ClientInfoList *answer =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_CLIENTS);
    struct record_key settings = record_key_settings();

    if (partition == NULL || answer == NULL) {
        return partition == NULL ? QH_ENOTFOUND : QH_ENOMEM;
    }
    for (size_t i = 0; i < reassign->n_gateways; i++) {
        struct succession_wait wait =
            succession_wait_of(directory, reassign->gateways[i], partition);
        enum qh_err err = decide(request, &wait, list, ret_detail);

        if (err != QH_OK) {
            return err;
        }
        if (!revoked_list_wait(&wait, answer)) {
            return QH_ENOMEM;
        }
    }
    /* Each revocation touches the settings, so the successors are still enrolled. */
    change_compare_unchanged(list, store, &settings);
    return QH_OK;
}

/* No user can begin to wait while the successor is enrolled, so the sentence need not list them. */
static void sentence_reassign(struct draft *draft)
{
    const Quadhsm__GatewayReassign *reassign = draft->message->gateway_reassign;

    SAY(draft, "in ");
    phrase_partition(draft, draft->message->partition.data);
    SAY(draft, ": ");
    for (size_t i = 0; i < reassign->n_gateways; i++) {
        phrase_clause(draft);
        SAY(draft, "give all users of the revoked gateway ");
        approval_text_name(draft->text, reassign->gateways[i]);
        if (reassign->decline) {
            SAY(draft, " to no other");
        } else {
            SAY(draft, " to ");
            phrase_client(draft, reassign->gateways[i]);
        }
    }
}

static struct judgment judge_reassign(const struct trial *trial)
{
    return trial->message->gateway_reassign->decline ? judge_harmless : judge_by_objects(trial);
}

static bool names_each_once(const void *message)
{
    const Quadhsm__GatewayReassign *reassign = message;

    for (size_t i = 0; i < reassign->n_gateways; i++) {
        for (size_t j = 0; j < i; j++) {
            if (strcmp(reassign->gateways[i], reassign->gateways[j]) == 0) {
                return false;
            }
        }
    }
    return reassign->n_gateways > 0;
}

const struct descriptor descriptor_gateway_reassign = {
    .shape = SHAPE(SHAPE_COUNT(GatewayReassign, gateways,
                               AT_MOST(REASSIGN_GATEWAYS_MAX, QH_ELIMIT,
                                       "at most %u gateways get their users at once: name fewer")),
                   SHAPE_EACH(GatewayReassign, gateways, LIMIT_NAME),
                   SHAPE_RULE(names_each_once, "name at least one gateway, and each only once")),
    .build = build_reassign,
    .judge = judge_reassign,
    .sentence = {sentence_reassign, .fields = "gateways decline"},
};
