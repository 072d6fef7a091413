/* Removes, replaces and drains nodes, and moves the leadership. */
#include "hsm/formats.h"
#include "node/admin/admin.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/control/votes.h"
#include "node/jobs/membership.h"
#include "node/login/role_record.h"
#include "node/member/handle_token.h"
#include "wire/frame.h"
#include "wire/detail.h"

static const char no_such_node[] = "the cluster has no node of this name: see quadhsm node list";

/* ---- removing a node ---- */

static QH_RESULT remove_node(struct request *request, const struct store *store,
                             const struct directory_node *node, struct change_list *list,
                             const char **ret_detail)
{
    const struct control *control = request->node->control;
    const struct keyring *keyring = control_keyring(control);
    struct replica_status status;
    enum qh_err err;

    control_status(control, &status);
    if (node == NULL) {
        *ret_detail = no_such_node;
        return QH_ENOTFOUND;
    }
    err = votes_check_loss(control, view_directory(request->node->view), &status, node, ret_detail);
    if (err == QH_OK) {
        err = admin_remove_node(keyring, store, node, list);
    }
    /* Of two concurrent removals, one is computed again, so that a majority remains. */
    return err == QH_OK ? role_record_touch_settings(keyring, store, list) : err;
}

static enum qh_err build_remove(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct directory_node *node = directory_node_by_name(view_directory(request->node->view),
                                                               request->message->node_remove->node);

    return remove_node(request, store, node, list, ret_detail);
}

/* ---- replacing a node ---- */

/* The new node gets the vote that a drain has taken. */
static enum node_kind kind_of_successor(const struct directory_node *node)
{
    return node->vote_moved ? node_kind_with_vote(node->kind, true) : node_kind_joining(node->kind);
}

/* The dead node is removed now, before the new node joins, because the smaller membership may need
 * fewer voters for a majority. */
static enum qh_err build_replace(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const struct control *control = request->node->control;
    const Quadhsm__NodeReplace *replace = request->message->node_replace;
    const struct directory_node *node =
        directory_node_by_name(view_directory(request->node->view), replace->node);
    enum node_kind kind;
    enum qh_err err;

    if (node != NULL && replica_hears(control_replica(control), node->raft_id)) {
        *ret_detail =
            detail_mark(DETAIL_REASON_NODE_RUNNING,
                        "the node is running: stop it first, or give the new node another name");
        return QH_EREFUSED;
    }
    err = remove_node(request, store, node, list, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    kind = kind_of_successor(node);
    err = handle_token_check_room(view_directory(request->node->view), kind, node, ret_detail);
    return err == QH_OK ? handle_token_add(request, store, node->name, kind, replace->lifetime_s,
                                           list, ret_detail)
                        : err;
}

static enum qh_err admit_replace(struct request *request, const char **ret_detail)
{
    return handle_token_check_lifetime(request->message->node_replace->lifetime_s, ret_detail);
}

/* ---- draining a node ---- */

static QH_RESULT check_drain(const struct request *request, const struct directory_node *node,
                             const char **ret_detail)
{
    if (node == NULL) {
        *ret_detail = no_such_node;
        return QH_ENOTFOUND;
    }
    if (!node_kind_serves(node->kind)) {
        *ret_detail = "a witness serves no clients: stop it when you like";
        return QH_EINVAL;
    }
    if (!request->message->node_drain->undo &&
        !membership_others_serve(request->node->control, view_directory(request->node->view),
                                 node)) {
        *ret_detail = "no other hsm node would serve clients: start, unlock or undrain one, or "
                      "look for a cut link or a stalled disk with `quadhsm cluster status`";
        return QH_EREFUSED;
    }
    return QH_OK;
}

/* The end of a drain gives the vote back even without @move_vote, which older clients lack. */
static bool changes_vote(const Quadhsm__NodeDrain *drain, const struct directory_node *node)
{
    return drain->undo ? node->vote_moved : drain->move_vote && node_kind_votes(node->kind);
}

static QH_RESULT change_vote(const struct request *request, const struct directory_node *node,
                             Qhrec__Node *record, const char **ret_detail)
{
    const struct control *control = request->node->control;
    bool votes = request->message->node_drain->undo;
    enum qh_err err = view_require(request->node->view, FEATURE_REPLICAS, ret_detail);

    if (err == QH_OK) {
        err = votes_check_change(control, view_directory(request->node->view), node, votes,
                                 ret_detail);
    }
    if (err == QH_OK) {
        votes_set(record, control, node->raft_id, votes);
        record->vote_moved = !votes;
    }
    return err;
}

/* The id of the drain that the request is about. 0 stands for any drain. */
static uint64_t drain_id_of(const struct request *request)
{
    return view_allows(request->node->view, FEATURE_DRAIN_IDS) ? request->message->node_drain->id
                                                               : 0;
}

static enum qh_err build_drain(struct request *request, const struct store *store,
                               struct change_list *list, const char **ret_detail)
{
    const struct control *control = request->node->control;
    const Quadhsm__NodeDrain *drain = request->message->node_drain;
    const struct directory_node *node =
        directory_node_by_name(view_directory(request->node->view), drain->node);
    enum qh_err err = check_drain(request, node, ret_detail);
    uint64_t id = drain_id_of(request);
    MESSAGE_SCOPED Qhrec__Node *record = NULL;
    struct record_key key;

    if (err != QH_OK || (id != 0 && node->drained && node->drain_id != id)) {
        return err;
    }
    key = record_key_node(node->raft_id);
    err = control_load_record(control, &key, &qhrec__node__descriptor, &record);
    if (err == QH_OK && changes_vote(drain, node)) {
        err = change_vote(request, node, record, ret_detail);
    }
    if (err == QH_OK) {
        record->drained = !drain->undo;
        record->drain_id = drain->undo ? 0 : id;
        err = change_update_record(list, control, &key, &record->base);
    }
    /* Of two concurrent drains, one is computed again, so that a node is left to serve. */
    return err == QH_OK ? role_record_touch_settings(control_keyring(control), store, list) : err;
}

/* ---- moving leadership ---- */

static void run_transfer(struct request *request)
{
    const char *name = request->message->leader_transfer->node;
    const char *expected = request->message->leader_transfer->leader;
    struct control *control = request->node->control;
    const struct directory *directory;
    const struct directory_node *node;
    uint64_t leader, heir;
    bool is_replica, is_drained, may_ask, has_moved;
    enum qh_err err;
    struct replica_status status;

    control_status(control, &status);
    view_enter();
    directory = view_directory(request->node->view);
    node = directory_node_by_name(directory, name);
    heir = name[0] == '\0'                                  ? replica_heir(control_replica(control))
           : node != NULL && node_kind_may_lead(node->kind) ? node->raft_id
                                                            : 0;
    is_replica = node != NULL && node_kind_serves(node->kind) && !node_kind_votes(node->kind);
    is_drained = node != NULL && node->drained;
    leader = status.leading ? status.id : status.leader;
    node = directory_node_by_name(directory, expected);
    may_ask = node != NULL && leader != 0 && formats_allow(directory, FEATURE_ASKED_TRANSFER);
    has_moved = may_ask && node->raft_id != leader;
    view_leave();
    if (has_moved) {
        request_answer(request, QH_OK, NULL);
        return;
    }
    if (!status.leading && !may_ask) {
        request_answer(request, QH_ENOTLEADER, "ask the leader: see quadhsm cluster status");
        return;
    }
    if (heir == 0 || heir == leader || is_drained) {
        request_answer(request, QH_EREFUSED,
                       heir == leader ? "it leads already"
                       : is_drained
                           ? "a drained node does not lead: first run `quadhsm node undrain NAME`"
                       : is_replica ? "a replica cannot lead: first run `quadhsm node promote NAME`"
                       : name[0] != '\0'
                           ? "the cluster has no hsm node of this name"
                           : "no other hsm node is up to date and not drained: undrain one, or see "
                             "the reason with `quadhsm cluster status`");
        return;
    }
    if (!replica_may_take_over(control_replica(control), heir)) {
        request_answer(
            request, QH_EREFUSED,
            "that node does not answer, is locked or catches up, its disk has stalled, its history "
            "differs, or "
            "its link to the leader is cut or carries no entries: `quadhsm cluster status` shows "
            "what to do");
        return;
    }
    err = status.leading ? replica_transfer(control_replica(control), heir)
                         : replica_ask_transfer(control_replica(control), leader, heir);
    request_answer(request, err,
                   err == QH_OK     ? NULL
                   : status.leading ? "the membership is changing: try again in a moment"
                                    : "it cannot reach the leader");
}

/* ---- the descriptors ---- */

static void sentence_node_remove(struct draft *draft)
{
    SAY(draft, "remove ");
    (void)phrase_node(draft, draft->message->node_remove->node);
    SAY(draft, " from the cluster for good");
}

static void sentence_node_replace(struct draft *draft)
{
    const Quadhsm__NodeReplace *replace = draft->message->node_replace;
    const struct directory_node *node;

    SAY(draft, "remove ");
    node = phrase_node(draft, replace->node);
    if (node != NULL) {
        SAY(draft, " from the cluster for good, and ");
        phrase_token(draft, node->name, kind_of_successor(node), replace->lifetime_s);
    }
}

static void sentence_node_drain(struct draft *draft)
{
    const Quadhsm__NodeDrain *drain = draft->message->node_drain;
    const struct directory_node *node;

    SAY(draft, drain->undo ? "end the drain of " : "drain ");
    node = phrase_node(draft, drain->node);
    SAY(draft,
        drain->undo ? ", so that it serves clients again" : ", so that it serves no clients");
    if (node != NULL && changes_vote(drain, node)) {
        SAY(draft, drain->undo
                       ? ", and give its vote back"
                       : ", and take its vote meanwhile, so that no change waits for its disk");
    }
}

static struct judgment judge_drain(const struct trial *trial)
{
    const Quadhsm__NodeDrain *drain = trial->message->node_drain;
    const struct directory_node *node = directory_node_by_name(trial->directory, drain->node);

    return judge_harmless_if(trial, node != NULL && !changes_vote(drain, node));
}

const struct descriptor descriptor_node_remove = {
    .shape = SHAPE(FIELD(NodeRemove, node, LIMIT_NAME)),
    .build = build_remove,
    .sentence = {sentence_node_remove, .fields = "node"},
};

const struct descriptor descriptor_node_replace = {
    .shape = SHAPE(FIELD(NodeReplace, node, LIMIT_NAME)),
    .admit = admit_replace,
    .build = build_replace,
    .sentence = {sentence_node_replace, .fields = "node lifetime_s"},
};

const struct descriptor descriptor_node_drain = {
    .shape = SHAPE(FIELD(NodeDrain, node, LIMIT_NAME)),
    .build = build_drain,
    .judge = judge_drain,
    .sentence = {sentence_node_drain, .fields = "node undo move_vote", .varying = "id"},
};

const struct descriptor descriptor_leader_transfer = {
    .shape =
        SHAPE(FIELD(LeaderTransfer, node, LIMIT_NAME), FIELD(LeaderTransfer, leader, LIMIT_NAME)),
    .on_control = run_transfer,
};
