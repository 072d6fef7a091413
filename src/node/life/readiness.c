/* Publishes the node's state. */
#include "node/life/readiness.h"

#include "base/log.h"
#include "health/describe.h"
#include "node/control/control_private.h"
#include "node/control/reserve.h"
#include "node/control/wait.h"
#include "node/jobs/member_key.h"
#include "node/jobs/membership.h"
#include "node/jobs/soundness.h"
#include "node/life/probes.h"

/* After a start, a node normally has everything that it had applied before
 * (raft-glue/disk/applied_index.h) and is ready at once. A directory of format version 1 does not
 * record what was applied. Such a node serves its last snapshot while there is no leader. Once
 * there is a leader, the node waits until its whole log is applied, because it might otherwise
 * refuse an enrolled client, for example. */
static bool is_reading_log(struct control *control)
{
    struct replica_status status;
    uint64_t end;

    if (control->log_read) {
        return false;
    }
    control_own_status(control, &status);
    if (status.revision > 0 && status.reapplied) {
        control->log_read = true;
        return false;
    }
    if (status.leader == 0 && !status.leading) {
        return status.revision == 0;
    }
    end = control->log_end < status.last_index ? control->log_end : status.last_index;
    control->log_read = status.revision > 0 && status.applied_index >= end;
    return !control->log_read;
}

/* A drained node reports the same readiness as a stopping node, so that clients of every build go
 * elsewhere. It keeps serving clients while no other node can. */
static bool gives_way(const struct control *control)
{
    VIEW_SCOPED;
    const struct directory *directory = view_directory(control->node->view);
    const struct directory_node *self =
        directory_node_by_name(directory, control->node->config->node);

    return self != NULL && self->drained && membership_others_serve(control, directory, self);
}

/* A node that catches up is not ready, so clients prefer every other node. It still serves them,
 * because it may be the only node that they reach. A node that is joining passes through old
 * states of the records, and serves these only while it has no leader. A node whose records
 * differ from the others' serves nobody, because the cluster may never know a key that it has.
 * Neither does a doubtful node, because it may have forgotten a revocation. */
void readiness_publish(struct control *control)
{
    Quadhsm__Readiness readiness = QUADHSM__READINESS__READINESS_READY;
    struct replica_lag lag = {0};
    bool serves_behind = false;

    if (control->replica != NULL) {
        lag = replica_lag(control->replica);
    }
    control->joining = lag.joining;
    if (control->state == CONTROL_STOPPING) {
        readiness = QUADHSM__READINESS__READINESS_DRAINING;
    } else if (control->replica == NULL) {
        readiness = QUADHSM__READINESS__READINESS_UNINITIALIZED;
    } else if (control->left_out) {
        readiness = QUADHSM__READINESS__READINESS_STALE;
    } else if (control_is_locked(control)) {
        readiness = member_key_is_near(control->node) ? QUADHSM__READINESS__READINESS_STARTING
                                                      : QUADHSM__READINESS__READINESS_LOCKED;
    } else if (is_reading_log(control)) {
        readiness = QUADHSM__READINESS__READINESS_STARTING;
    } else {
        serves_behind = !lag.outlier && !lag.doubtful &&
                        (!lag.joining || !atomic_load(&control->node->has_leader));
        if (lag.behind || lag.outlier || lag.doubtful) {
            readiness = QUADHSM__READINESS__READINESS_STARTING;
        } else if (control->keyring != NULL && control->node->view != NULL && !lag.joining &&
                   gives_way(control)) {
            readiness = QUADHSM__READINESS__READINESS_DRAINING;
        }
    }
    atomic_store(&control->node->doubtful, lag.doubtful);
    atomic_store(&control->node->serves_behind, serves_behind);
    atomic_store(&control->node->readiness, (int)readiness);
}

static const char *fitness_word(struct control *control, const struct replica_status *status,
                                uint64_t now_ms)
{
    if (soundness_has_failed()) {
        return "faulty";
    }
    if (status->disk_wait_ms != 0) {
        return "stalled";
    }
    if (replica_makes_progress(control->replica, status->id)) {
        control->progress_until_ms = now_ms + READINESS_GAP_MS;
    }
    return now_ms < control->progress_until_ms ? "ready" : PROBES_NO_PROGRESS;
}

/* Clients may use a node that has heard no leader since its start, but a rolling restart must wait
 * for it. A later loss of the majority fails only the strict test, because keys still work. */
static const char *membership_word(struct control *control, uint64_t now_ms)
{
    struct replica_status status;
    const struct replica_peer_status *self;

    control_status(control, &status);
    self = replica_status_peer(&status, status.id);
    if (control->first_commit == 0) {
        control->first_commit = replica_lag(control->replica).leader_commit;
    }
    if (status.ready ||
        (control->first_commit != 0 && status.applied_index >= control->first_commit)) {
        control->caught_up = true;
    }
    if (self == NULL || !(self->voter || self->standby)) {
        return "nonmember";
    }
    /* A node that cannot write catches up with nobody, and all nodes may have the same fault. */
    return control->caught_up || reserve_has_fault(control->node)
               ? fitness_word(control, &status, now_ms)
               : "starting";
}

static const char *probe_word(struct control *control, uint64_t now_ms)
{
    int readiness = atomic_load(&control->node->readiness);

    return readiness == QUADHSM__READINESS__READINESS_READY
               ? membership_word(control, now_ms)
               : describe_readiness((unsigned)readiness, control->state != CONTROL_STOPPING);
}

void readiness_tell_probes(struct control *control, uint64_t now_ms)
{
    atomic_store(&control->node->tick_ms, now_ms);
    atomic_store(&control->node->probe_word, probe_word(control, now_ms));
}

static void tell_alone(struct control *control, const struct replica_status *status)
{
    bool alone = control_is_alone(control->node);

    if (alone == control->alone) {
        return;
    }
    control->alone = alone;
    if (alone && control->keyring == NULL) {
        log_event(LOG_LEVEL_WARNING, LOG_EVENT_QUORUM_LOST,
                  LOG_FIELDS(LOG_NUMBER("revision", status->revision)),
                  "alone: no majority of the voters answers; start the other nodes, or see why "
                  "they cannot be reached");
    } else if (alone) {
        log_event(
            LOG_LEVEL_WARNING, LOG_EVENT_QUORUM_LOST,
            LOG_FIELDS(LOG_NUMBER("revision", status->revision)),
            "alone: no majority of the voters answers, so changes are refused and keys are used "
            "as of revision %llu uncertain_entries=%llu; start the other nodes, or see why they "
            "cannot be reached; a partition with a maximum staleness is served until that is "
            "reached",
            (unsigned long long)status->revision,
            (unsigned long long)(status->last_index - status->applied_index));
    } else {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_QUORUM_BACK, NULL,
                  "not alone any more: the cluster has a leader");
    }
}

static void tell_lost(struct control *control, uint64_t seen, uint64_t revision)
{
    control->lost_revision = seen;
    log_event(
        LOG_LEVEL_ERROR, LOG_EVENT_HISTORY_LOST,
        LOG_FIELDS(LOG_NUMBER("revision_seen", seen), LOG_NUMBER("revision", revision)),
        "the cluster went back: a client has seen revision %llu of it, and the newest is %llu, so "
        "changes are lost: the disks of a majority were replaced by older copies; if a node with "
        "newer data exists, stop the others and keep its directory",
        (unsigned long long)seen, (unsigned long long)revision);
}

/* A ready leader has every committed change, so a client that has seen a higher revision proves
 * that changes were lost. A leader may have been deposed without knowing it, so the proof counts
 * only when a later barrier was committed in the same term. */
static void check_revision_proofs(struct control *control, uint64_t seen,
                                  const struct replica_status *status)
{
    struct control_suspicion *loss = &control->suspected_loss;

    if (!status->ready || control->lost_revision != 0) {
        return;
    }
    if (loss->term == status->term) {
        if (control_wait_barrier_done(control, loss->barrier)) {
            tell_lost(control, loss->seen, loss->revision);
        }
    } else if (seen > status->revision) {
        *loss = (struct control_suspicion){.seen = seen,
                                           .revision = status->revision,
                                           .term = status->term,
                                           .barrier = control_wait_begin_barrier(control)};
    }
}

void readiness_tick(struct control *control, uint64_t now_ms)
{
    /* This must be read before the node's own revision. */
    uint64_t seen = atomic_load(&control->node->seen_revision);
    struct replica_status status;

    if (control->replica == NULL) {
        return;
    }
    control_own_status(control, &status);
    atomic_store(&control->node->round_trip_ms, status.round_trip_ms);
    atomic_store(&control->node->has_leader, status.leader_works);
    atomic_store(&control->node->changes_held, status.load.changes_held);
    atomic_store(&control->node->generation, status.generation);
    if (status.leader_works) {
        atomic_store(&control->node->leader_seen_ms, now_ms);
    }
    atomic_store(&control->node->withdrawn, status.withdrawn);
    if (status.withdrawn) {
        atomic_store(&control->node->withdrawn_ms, now_ms);
    }
    tell_alone(control, &status);
    check_revision_proofs(control, seen, &status);
}

void readiness_started(struct control *control, uint64_t now_ms)
{
    struct replica_status status;

    control_own_status(control, &status);
    control->log_end = status.last_index;
    atomic_store(&control->node->generation, status.generation); /* for revision proofs */
    /* The time without a leader counts from now, because the first election is still to come. */
    atomic_store(&control->node->leader_seen_ms, now_ms);
}
