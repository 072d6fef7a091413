/* The mark of a node that a recovery has left out. */
#include "node/control/left_out.h"

#include "base/log.h"
#include "base/os/folder.h"
#include "node/control/control_private.h"
#include "wire/frame.h"

#define MARK_FILE "left-out"
#define ABSTAIN_FILE "left-out-unconfirmed"
#define MARK_AGAIN_MS 5000u
#define CONFIRM_MS 15000u /* An abstention lasts this long after the unlock. */

struct abstention {
    bool active;
    uint64_t end_ms; /* 0 while the node is locked */
};

static void enter(struct control *control)
{
    control->left_out = true;
    log_error("this node is left out: the cluster was recovered without it and has a newer "
              "generation, so it serves no clients and does not vote; " LEFT_OUT_ADVICE);
}

bool left_out_is_marked(const char *dir)
{
    return folder_has(dir, MARK_FILE);
}

static void abstain(const struct control *control)
{
    struct abstention *abstention = job_state(control, &left_out_job);

    abstention->active = true;
    log_error("a peer says that this node is left out by a recovery, so it does not vote; if the "
              "cluster was not recovered, unlock this node; otherwise " LEFT_OUT_ADVICE);
}

bool left_out_load(struct control *control)
{
    const char *dir = control->node->config->data;

    if (left_out_is_marked(dir)) {
        enter(control);
        return true;
    }
    if (folder_has(dir, ABSTAIN_FILE)) {
        abstain(control);
        return true;
    }
    return false;
}

static QH_RESULT write_mark(const char *dir, const char *file)
{
    static const uint8_t note[] = "the cluster was recovered without this node\n";

    return folder_replace(dir, file, (struct bytes){note, sizeof note - 1});
}

static void leave_peers(const struct control *control, const char *file)
{
    const char *dir = control->node->config->data;
    enum qh_err err = write_mark(dir, file);

    if (err != QH_OK) {
        log_error("cannot write that this node is left out: %s dir=%s; do not start it again",
                  err_message(err), dir);
    }
    replica_set_left_out(control->replica, true);
}

void left_out_note(struct control *control)
{
    if (!control->left_out) {
        leave_peers(control, MARK_FILE);
        enter(control);
    }
}

bool left_out_is(const struct control *control)
{
    return control->left_out;
}

QH_RESULT left_out_clear(const char *dir)
{
    enum qh_err err = folder_remove(dir, ABSTAIN_FILE);

    return err == QH_OK ? folder_remove(dir, MARK_FILE) : err;
}

static bool is_voter(const struct control *control, uint64_t raft_id)
{
    struct replica_status status;
    const struct replica_peer_status *peer;

    control_status(control, &status);
    peer = replica_status_peer(&status, raft_id);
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

/* ---- the job ---- */

/* The record is a Node that has only the generation which was left out. */
static const struct record_key notice_key = {.base = "c/left-out", .size = sizeof "c/left-out" - 1};

static bool has_notice(const struct control *control, uint64_t generation)
{
    MESSAGE_SCOPED Qhrec__Node *notice = NULL;

    return control_load_record(control, &notice_key, &qhrec__node__descriptor, &notice) == QH_OK &&
           notice->generation == generation;
}

static bool is_superseded(const struct control *control)
{
    struct replica_status status;

    control_own_status(control, &status);
    return status.superseded;
}

/* A witness can never check more than a data node's TLS key. */
static bool is_told(const struct control *control)
{
    if (control_keyring(control) == NULL) {
        return is_superseded(control);
    }
    return !control->joining && has_notice(control, atomic_load(&control->node->generation));
}

static void end_abstention(const struct job *job)
{
    struct abstention *abstention = job->state;

    if (abstention->end_ms == 0) {
        abstention->end_ms = job->now_ms + CONFIRM_MS;
    }
    if (job->now_ms >= abstention->end_ms &&
        folder_remove(job->node->config->data, ABSTAIN_FILE) == QH_OK) {
        *abstention = (struct abstention){0};
        log_warning("no unlocked node confirms a recovery, so this node votes again; stop it if "
                    "the cluster was recovered");
        replica_set_left_out(job->control->replica, false);
    }
}

static void run(struct job *job)
{
    const struct abstention *abstention = job->state;
    struct control *control = job->control;

    if (control->left_out) {
        job->next_ms = job->now_ms + MARK_AGAIN_MS;
        if (!left_out_is_marked(job->node->config->data)) { /* The disk may have been full. */
            (void)!write_mark(job->node->config->data, MARK_FILE);
        }
        return;
    }
    if (control_is_locked(control)) {
        if (!abstention->active && is_superseded(control)) {
            leave_peers(control, ABSTAIN_FILE);
            abstain(control);
        }
    } else if (is_told(control)) {
        left_out_note(control);
    } else if (abstention->active) {
        end_abstention(job);
    }
}

const struct job_type left_out_job = {
    .every_ms = 100, .state_size = sizeof(struct abstention), .run = run};
