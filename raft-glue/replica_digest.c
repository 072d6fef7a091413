/* The replica's part in MACs: the key, and the hash over the store (guard/mac.c,
 * entry/store_digest.h). */
#include <stdlib.h>

#include "base/log.h"
#include "raft-glue/base/aside.h"
#include "raft-glue/replica_private.h"

/* Up to this many records are counted at once, which takes a few milliseconds. */
#define COUNT_AT_ONCE_MAX 2048u
#define REFUSED_INTERVAL_MS 60000u /* between two log messages about forged entries */

/* A pool thread counts the store, which continues to change meanwhile. */
struct count_job {
    uv_work_t work;
    struct replica *replica;
    const struct secret *key;
    struct store_view *view;
    uint64_t number; /* of store_digest_begin() */
    struct store_digest_sum sum;
};

static void count(uv_work_t *work)
{
    struct count_job *job = work->data;

    job->sum = store_digest_count(job->key, job->view);
}

static void counted(uv_work_t *work, int status)
{
    struct count_job *job = work->data;
    struct store_digest *store_digest = &job->replica->store_digest;

    if (status == 0 && job->number == store_digest->number) {
        store_digest_complete(store_digest, job->sum);
        if (job->replica->propose != NULL) {
            propose_digest(job->replica->propose);
        }
    }
    aside_release_view(job->view);
    free(job);
}

static void do_nothing(uv_work_t *work)
{
    (void)work;
}

static void begin_count(uv_work_t *work, int status)
{
    if (status != 0 || uv_queue_work(work->loop, work, count, counted) != 0) {
        counted(work, UV_ECANCELED);
    }
}

/* The caller next loads its view of the same store with two threads, and clients wait only for that
 * load. Without a third processor, the count therefore begins when the loop runs again. */
static int queue_count(uv_loop_t *loop, uv_work_t *work)
{
    return uv_available_parallelism() > 2 ? uv_queue_work(loop, work, count, counted)
                                          : uv_queue_work(loop, work, do_nothing, begin_count);
}

static QH_RESULT count_later(struct replica *replica, struct store_view *view)
{
    struct count_job *job = calloc(1, sizeof *job);

    if (job == NULL) {
        return QH_ENOMEM;
    }
    *job = (struct count_job){.replica = replica,
                              .key = replica->guard.key,
                              .view = view,
                              .number = replica->store_digest.number};
    job->work.data = job;
    if (queue_count(replica->loop, &job->work) != 0) {
        free(job);
        return QH_ESYSTEM;
    }
    return QH_OK;
}

/* If this fails, the node has no digest of its store. Everything else still works. */
void replica_digest_count(struct replica *replica)
{
    struct store *store = replica->fsm.store;
    struct store_view *view = NULL;
    enum qh_err err;

    if (replica->guard.key == NULL) {
        return;
    }
    store_digest_begin(&replica->store_digest, replica->guard.key, store);
    replica->difference.due_index = raft_last_index(&replica->raft) + 1;
    err = store_freeze(store, &view);
    if (err == QH_OK && store_record_count(store) <= COUNT_AT_ONCE_MAX) {
        store_digest_complete(&replica->store_digest, store_digest_count(replica->guard.key, view));
        store_view_release(view);
    } else if (err == QH_OK) {
        err = count_later(replica, view);
        if (err != QH_OK) {
            store_view_release(view);
        }
    }
    if (err != QH_OK) {
        log_warning("this node cannot compare its records with the others': %s", err_message(err));
    }
}

void replica_set_key(struct replica *replica, const struct secret *key)
{
    replica_pins_prove(replica, key); /* first, because a leader appends as soon as it can */
    guard_set_key(&replica->guard, key);
    replica_digest_count(replica);
    replica_log_changed(replica);
}

enum qh_err replica_digest_propose(void *data, struct buffer *ret_transaction)
{
    const struct replica *replica = data;

    if (!guard_macs_due(&replica->guard)) {
        return QH_ENOTFOUND;
    }
    return store_digest_build(&replica->store_digest,
                              raft_last_index((struct raft *)(uintptr_t)&replica->raft) + 1,
                              ret_transaction);
}

bool replica_digest_holds(void *data, raft_index index, struct bytes snapshot)
{
    const struct replica *replica = data;
    bool holds = store_digest_holds(replica->guard.key, index, snapshot);

    if (!holds) {
        log_error("a snapshot of a witness or a locked node is refused: it has no valid store "
                  "digest node=%s; start or unlock another data node, which has these changes",
                  replica->self.name);
    }
    return holds;
}

/* A leader may send forged entries in each of its terms, so this is logged at most once per
 * REFUSED_INTERVAL_MS. */
void replica_digest_tick(struct replica *replica, uint64_t now_ms)
{
    const struct guard *guard = &replica->guard;
    const struct raft_server *server;

    if (guard->refused_term == replica->refused_term || now_ms < replica->refused_due_ms) {
        return;
    }
    replica->refused_term = guard->refused_term;
    replica->refused_due_ms = now_ms + REFUSED_INTERVAL_MS;
    server = members_find(&replica->raft, guard->refused_leader);
    log_event(
        LOG_LEVEL_ERROR, LOG_EVENT_FORGED_ENTRIES,
        LOG_FIELDS(LOG_TEXT("peer", server != NULL ? server->address : "unknown")),
        "forged log entries refused: node=%s leader=%s term=%llu; they were not made with the "
        "cluster's key: look at that node, and remove it from the cluster",
        replica->self.name, server != NULL ? server->address : "unknown", guard->refused_term);
}
