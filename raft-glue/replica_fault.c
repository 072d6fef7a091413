/* Keeps a node running while it cannot write, and brings it back. The spool holds libraft's writes
 * (io/log_spool.h), and the node withdraws (lead/withdrawal.h). This file names the fault, tries
 * the disk, and stores what the node could not store meanwhile:
 *
 *   a trial succeeds -> lock and check the directory -> store the identity
 *     -> reopen the applied index -> reopen the spool -> store the counters
 *
 * The identity comes before the spool, because it has the start counts of the peers, and nothing
 * from a peer may count before its start is on the disk. It also has this node's own count. A start
 * that cannot store that count says hello to no peer. Its next start would otherwise repeat the
 * count, and every build takes that for a copy of the directory. */
#include "base/log.h"
#include "base/number.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/io/reader.h"
#include "raft-glue/replica_private.h"

#define TRIAL_SIZE (SPACE_SEGMENT_SIZE + (1u << 20)) /* bytes: a segment, and the small files */
/* Each attempt reads the whole log and the snapshot, so failed ones are repeated more slowly. */
#define PAUSE_MIN_MS 1000u
#define PAUSE_MAX_MS 30000u
#define SOUND_MS 60000u /* After this time without a fault, the first attempt is at once. */

static void set_fault(struct replica *replica, enum disk_fault fault)
{
    if (fault != replica->condition.disk.fault) {
        replica->condition.disk.fault = fault;
        replica->report_due_ms = 0;
    }
}

/* A first failure often has only libraft's general code, so its cause is logged after a trial. */
static void tell_fault(struct replica *replica, enum disk_fault fault)
{
    set_fault(replica, fault);
    if (fault != replica->fault.told) {
        replica->fault.told = fault;
        log_event(LOG_LEVEL_ERROR, LOG_EVENT_DISK_FULL,
                  LOG_FIELDS(LOG_TEXT("reason", disk_state_problem(fault))),
                  "this node cannot write, because %s; it serves its keys, and stores no changes "
                  "until it can write again dir=%s; %s",
                  disk_state_problem(fault), replica->dir, disk_state_remedy(fault));
    }
}

/* ---- failures ---- */

static enum disk_fault fault_of_status(int status)
{
    if (status == RAFT_NOSPACE) {
        return DISK_FAULT_FULL;
    }
    return status == RAFT_NOMEM || status == RAFT_TOOMANY ? DISK_FAULT_RESOURCES
                                                          : DISK_FAULT_FAILING;
}

static void on_failed(void *data, const char *operation, int status, const char *detail)
{
    struct replica *replica = data;
    struct replica_fault *fault = &replica->fault;
    uint64_t now_ms = uv_now(replica->loop);

    log_warning("%s failed: %s dir=%s; this node withdraws until it can write, and nothing that it "
                "has acknowledged is lost",
                operation, detail[0] != '\0' ? detail : "no reason given", replica->dir);
    set_fault(replica, fault_of_status(status));
    if (now_ms >= fault->attempt_ms + SOUND_MS) {
        fault->pause_ms = 0;
    }
}

static void fail_with(struct replica *replica, const char *operation, enum qh_err err)
{
    log_spool_fail(&replica->spool, operation, err == QH_ENOSPACE ? RAFT_NOSPACE : RAFT_IOERR,
                   err_message(err));
}

void replica_fault_store_identity(struct replica *replica)
{
    enum qh_err err = identity_store(replica->dir, &replica->identity);

    if (err != QH_OK) {
        fail_with(replica, "writing the identity file", err);
    }
}

void replica_fault_applied_index(void *data, enum qh_err err)
{
    fail_with(data, "writing how far the log is applied", err);
}

static bool may_close(void *data)
{
    const struct replica *replica = data;

    return !link_is_truncating(&replica->link);
}

static int renew(void *data)
{
    struct replica *replica = data;

    return link_renew(&replica->link);
}

static int read_log(void *data, struct log_spool_log *ret_log)
{
    const struct replica *replica = data;

    return reader_load(replica->link.dir, ret_log) == QH_OK ? 0 : RAFT_IOERR;
}

void replica_fault_init(struct replica *replica)
{
    const struct log_spool_ops ops = {.data = replica,
                                      .failed = on_failed,
                                      .postponed = replica_space_postponed,
                                      .may_close = may_close,
                                      .renew = renew,
                                      .read = read_log};

    log_spool_init(&replica->spool, &replica->link.io, ops,
                   replica->condition.disk.fault == DISK_FAULT_NONE);
}

/* ---- the way back ---- */

/* Errors: those of identity_store() and replica_show_start(). */
static QH_RESULT store_identity(struct replica *replica)
{
    enum qh_err err = identity_store(replica->dir, &replica->identity);

    return err == QH_OK && !replica->shown ? replica_show_start(replica) : err;
}

static QH_RESULT reopen(struct replica *replica)
{
    enum qh_err err = datadir_keep_lock(replica->dir, &replica->lock_fd);

    if (err == QH_OK) {
        err = datadir_check(replica->dir, false);
    }
    if (err == QH_OK) {
        err = store_identity(replica);
    }
    if (err == QH_OK) {
        err = applied_index_reopen(&replica->applied_index, replica->dir);
    }
    return err == QH_OK ? log_spool_reopen(&replica->spool) : err;
}

static void attempt(struct replica *replica)
{
    struct replica_fault *fault = &replica->fault;
    enum qh_err err = reopen(replica);

    uv_update_time(replica->loop);
    fault->attempt_ms = uv_now(replica->loop);
    fault->pause_ms = number_min(number_max(2 * fault->pause_ms, PAUSE_MIN_MS), PAUSE_MAX_MS);
    if (err == QH_ECORRUPT || err == QH_EROLLEDBACK) {
        tell_fault(replica, DISK_FAULT_DAMAGED);
    } else if (err != QH_OK) {
        tell_fault(replica, err == QH_ENOSPACE ? DISK_FAULT_FULL : DISK_FAULT_FAILING);
    } else if (replica->spool.state == LOG_SPOOL_OPEN) {
        replica_log_voted(replica, replica->guard.term, replica->guard.vote);
        set_fault(replica, DISK_FAULT_NONE);
        fault->told = DISK_FAULT_NONE;
        log_event(LOG_LEVEL_INFO, LOG_EVENT_DISK_RECOVERED, NULL,
                  "this node can write again: dir=%s", replica->dir);
    }
}

/* The identity needs much less space than the log, and lets the node report its fault. */
static void follow_trial(struct replica *replica, enum disk_fault found, uint64_t now_ms)
{
    if (found == DISK_FAULT_NONE) {
        if (now_ms >= replica->fault.attempt_ms + replica->fault.pause_ms &&
            !replica->applied_index.syncing) {
            attempt(replica);
        }
        return;
    }
    tell_fault(replica, found);
    replica->space.wants_room = found == DISK_FAULT_FULL || found == DISK_FAULT_QUOTA;
    if (!replica->shown && found != DISK_FAULT_READ_ONLY && found != DISK_FAULT_FAILING) {
        (void)!store_identity(replica);
    }
}

uint64_t replica_fault_trial_size(const struct replica *replica)
{
    return replica->spool.state == LOG_SPOOL_CLOSED
               ? TRIAL_SIZE + log_spool_install_size(&replica->spool)
               : 0;
}

void replica_fault_tick(struct replica *replica, uint64_t now_ms)
{
    const struct probe *probe = &replica->probe;
    enum disk_fault found = probe->result.fault;

    log_spool_tick(&replica->spool);
    if (probe->finished == replica->fault.probe_number || replica->stopping) {
        return;
    }
    replica->fault.probe_number = probe->finished;
    if (probe->result.trial_size != 0 && replica->spool.state == LOG_SPOOL_CLOSED) {
        follow_trial(replica, found, now_ms);
    } else if (probe->result.trial_size == 0 && found != DISK_FAULT_NONE &&
               replica->spool.state == LOG_SPOOL_OPEN) {
        log_spool_fail(&replica->spool, "a probe of the disk", RAFT_IOERR,
                       disk_state_problem(found));
        set_fault(replica, found);
    }
}
