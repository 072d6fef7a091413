/* Promotes and demotes nodes, and sets the preferred regions and the repair. These handlers only
 * change records. The leader's jobs then move the votes and the leadership. */
#include <string.h>

#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/control/votes.h"
#include "node/login/role_record.h"
#include "wire/frame.h"

/* ---- promoting and demoting ---- */

/* The invariants keep the witnesses from a majority of the records. */
static enum qh_err build_vote(struct request *request, const struct store *store,
                              struct change_list *list, const char **ret_detail)
{
    bool votes = request->message->op_case == QUADHSM__REQUEST__OP_NODE_PROMOTE;
    const char *name =
        (votes ? request->message->node_promote : request->message->node_demote)->node;
    const struct control *control = request->node->control;
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_node *node = directory_node_by_name(directory, name);
    enum qh_err err = view_require(request->node->view, FEATURE_REPLICAS, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (node == NULL) {
        *ret_detail = "the cluster has no node of this name: see quadhsm node list";
        return QH_ENOTFOUND;
    }
    err = votes_check_change(control, directory, node, votes, ret_detail);
    if (err == QH_OK) {
        err = votes_put(list, control, node->raft_id, votes);
    }
    /* Of two concurrent changes of the voters, one is computed again. */
    return err == QH_OK ? role_record_touch_settings(control_keyring(control), store, list) : err;
}

/* ---- the settings ---- */

static enum qh_err change_prefer(struct request *request, Qhrec__Settings *settings,
                                 const char **ret_detail)
{
    const Quadhsm__ClusterPrefer *prefer = request->message->cluster_prefer;
    const struct directory *directory = view_directory(request->node->view);
    enum qh_err err = view_require(request->node->view, FEATURE_PLACEMENT, ret_detail);

    while (settings->n_preferred > 0) {
        wire_allocator.free(wire_allocator.allocator_data,
                            settings->preferred[--settings->n_preferred]);
    }
    for (size_t i = 0; err == QH_OK && i < prefer->n_regions; i++) {
        if (votes_region(directory, prefer->regions[i]) == directory->node_count) {
            *ret_detail = "no node is in one of these regions: see quadhsm node list";
            err = QH_ENOTFOUND;
        } else if (!request_append_text(&settings->preferred, &settings->n_preferred,
                                        prefer->regions[i])) {
            err = QH_ENOMEM;
        }
    }
    return err;
}

/* 0 switches the repair off. */
static enum qh_err change_repair(struct request *request, Qhrec__Settings *settings,
                                 const char **ret_detail)
{
    settings->repair_after_s = request->message->cluster_repair->after_s;
    return view_require(request->node->view, FEATURE_PLACEMENT, ret_detail);
}

/* ---- the descriptors ---- */

static void sentence_node_promote(struct draft *draft)
{
    SAY(draft, "give a vote to ");
    (void)phrase_node(draft, draft->message->node_promote->node);
}

static void sentence_node_demote(struct draft *draft)
{
    SAY(draft, "take the vote from ");
    (void)phrase_node(draft, draft->message->node_demote->node);
    SAY(draft, ", so that no change waits for its disk");
}

static void sentence_cluster_prefer(struct draft *draft)
{
    const Quadhsm__ClusterPrefer *prefer = draft->message->cluster_prefer;

    if (prefer->n_regions == 0) {
        SAY(draft, "prefer no region for the leader");
    }
    for (size_t i = 0; i < prefer->n_regions; i++) {
        SAY(draft, i == 0 ? "keep the leader in the region " : ", else in ");
        approval_text_name(draft->text, prefer->regions[i]);
    }
}

static void sentence_cluster_repair(struct draft *draft)
{
    uint32_t after_s = draft->message->cluster_repair->after_s;

    if (after_s == 0) {
        SAY(draft, "switch repair off, so that only officers move votes");
        return;
    }
    SAY(draft, "let the leader move votes without further approvals: from a voter that has been "
               "silent, or from a region that has had half of the votes, for ");
    approval_text_duration(draft->text, after_s);
}

static struct judgment judge_repair(const struct trial *trial)
{
    return judge_harmless_if(trial, trial->message->cluster_repair->after_s == 0);
}

static bool names_each_once(const void *message)
{
    const Quadhsm__ClusterPrefer *prefer = message;

    for (size_t i = 0; i < prefer->n_regions; i++) {
        for (size_t j = 0; j < i; j++) {
            if (strcmp(prefer->regions[i], prefer->regions[j]) == 0) {
                return false;
            }
        }
    }
    return true;
}

const struct descriptor descriptor_node_promote = {
    .shape = SHAPE(FIELD(NodeRole, node, LIMIT_NAME)),
    .build = build_vote,
    .sentence = {sentence_node_promote, .fields = "node"},
};

const struct descriptor descriptor_node_demote = {
    .shape = SHAPE(FIELD(NodeRole, node, LIMIT_NAME)),
    .build = build_vote,
    .sentence = {sentence_node_demote, .fields = "node"},
};

const struct descriptor descriptor_cluster_prefer = {
    .shape = SHAPE(SHAPE_COUNT(ClusterPrefer, regions,
                               AT_MOST(PREFERRED_REGIONS_MAX, QH_ELIMIT,
                                       "at most %u regions can be preferred, because no more "
                                       "can have a voter: name fewer")),
                   SHAPE_EACH(ClusterPrefer, regions, LIMIT_NAME),
                   SHAPE_RULE(names_each_once, "a region is named twice: name each once")),
    .setting = change_prefer,
    .sentence = {sentence_cluster_prefer, .fields = "regions"},
};

const struct descriptor descriptor_cluster_repair = {
    .shape = SHAPE(FIELD(ClusterRepair, after_s,
                         ZERO_OR_BETWEEN(REPAIR_AFTER_MIN_S, REPAIR_AFTER_MAX_S, QH_ELIMIT,
                                         "the time before a repair must be from %us to %ud",
                                         REPAIR_AFTER_MIN_S, REPAIR_AFTER_MAX_S / 86400u))),
    .setting = change_repair,
    .judge = judge_repair,
    .sentence = {sentence_cluster_repair, .fields = "after_s"},
};
