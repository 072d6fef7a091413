/* The mark of a node that a recovery has left out. */
#include "node/control/left_out.h"

#include "base/log.h"
#include "base/os/folder.h"
#include "node/control/control_private.h"
#include "wire/frame.h"

#define MARK_FILE "left-out"

static void enter(struct control *control)
{
    control->left_out = true;
    log_error("this node is left out: the cluster was recovered without it and has a newer "
              "generation, so it serves no clients; " LEFT_OUT_ADVICE);
}

bool left_out_is_marked(const char *dir)
{
    return folder_has(dir, MARK_FILE);
}

void left_out_load(struct control *control)
{
    if (left_out_is_marked(control->node->config->data)) {
        enter(control);
    }
}

void left_out_note(struct control *control)
{
    static const uint8_t note[] = "the cluster was recovered without this node\n";
    const char *dir = control->node->config->data;
    enum qh_err err;

    if (control->left_out) {
        return;
    }
    enter(control);
    err = folder_replace(dir, MARK_FILE, (struct bytes){note, sizeof note - 1});
    if (err != QH_OK) {
        log_error("cannot write that this node is left out: %s dir=%s; do not start it again",
                  err_message(err), dir);
    }
}

bool left_out_is(const struct control *control)
{
    return control->left_out;
}

QH_RESULT left_out_clear(const char *dir)
{
    return folder_remove(dir, MARK_FILE);
}

static bool is_voter(const struct control *control, uint64_t raft_id)
{
    struct replica_status status = control_status(control);
    const struct replica_peer_status *peer = replica_status_peer(&status, raft_id);

    return raft_id == status.id || (peer != NULL && peer->voter);
}

bool left_out_joined_earlier(const struct control *control, uint64_t raft_id, uint64_t generation)
{
    struct record_key key = record_key_node(raft_id);
    MESSAGE_SCOPED Qhrec__Node *node = NULL;

    return generation > 1 && control_keyring(control) != NULL &&
           control_load_record(control, &key, &qhrec__node__descriptor, &node) == QH_OK &&
           node->generation < generation && !is_voter(control, raft_id);
}

bool left_out_may_be(const struct control *control, uint64_t raft_id, uint64_t generation)
{
    return control_keyring(control) != NULL ? left_out_joined_earlier(control, raft_id, generation)
                                            : generation > 1 && !is_voter(control, raft_id);
}

bool left_out_seems(const struct control *control, uint64_t raft_id, uint64_t generation)
{
    return !replica_hears(control_replica(control), raft_id) &&
           left_out_joined_earlier(control, raft_id, generation);
}

/* ---- telling the rest of the old cluster ---- */

/* The record is a Node that has only the generation which was left out. */
static const struct record_key notice_key = {.base = "c/left-out", .size = sizeof "c/left-out" - 1};

static bool has_notice(const struct control *control, uint64_t generation)
{
    MESSAGE_SCOPED Qhrec__Node *notice = NULL;

    return control_load_record(control, &notice_key, &qhrec__node__descriptor, &notice) == QH_OK &&
           notice->generation == generation;
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    Qhrec__Node notice;

    qhrec__node__init(&notice);
    notice.generation = atomic_load(&job->node->generation);
    if (has_notice(job->control, notice.generation)) {
        left_out_note(job->control);
        return QH_ENOTFOUND;
    }
    if (!left_out_is(job->control) || !atomic_load(&job->node->has_leader) ||
        !view_allows(job->node->view, FEATURE_REPLICAS)) {
        return QH_ENOTFOUND;
    }
    return change_update_record(list, job->control, &notice_key, &notice.base);
}

const struct job_type left_out_job = {.every_ms = 500, .needs = JOB_UNLOCKED, .build = build};
