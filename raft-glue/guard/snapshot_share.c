/* GUARD_R24_SNAPSHOT_PARTS: the followers share the leader's copies of snapshots.
 * What libraft does: it loads the snapshot from the disk for each follower that needs it.
 * Why that is wrong: when many standbys join or return, the leader needs many times the memory of
 * its store, and the reads occupy the threads that also write its log.
 * What the rule does: it loads each snapshot once, and gives libraft an empty one, which it
 * replaces in the message. A voter gets the newest snapshot. All standbys get the same one while
 * the log continues from it. No follower waits for another. Why that is safe: each snapshot has
 * only committed entries, however old it is. */
#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"

struct flow_copy {
    struct flow_copy *next;
    struct raft_snapshot *snapshot;
    unsigned users;
};

/* A request of libraft for the newest snapshot. */
struct flow_waiter {
    struct flow_waiter *next;
    struct raft_io_snapshot_get *request;
    raft_io_snapshot_get_cb cb;
};

/* A copy on its way to one follower. */
struct use {
    struct raft_io_send request;
    struct raft_io_send *original;
    raft_io_send_cb cb;
    struct flow_shared *shared;
    struct flow_copy *copy;
};

static void free_snapshot(struct raft_snapshot *snapshot)
{
    raft_configuration_close(&snapshot->configuration);
    for (unsigned i = 0; i < snapshot->n_bufs; i++) {
        raft_free(snapshot->bufs[i].base);
    }
    raft_free(snapshot->bufs);
    raft_free(snapshot);
}

static void release_copy(struct flow_shared *shared, struct flow_copy *copy)
{
    struct flow_copy **at = &shared->copies;

    if (--copy->users > 0) {
        return;
    }
    while (*at != copy) {
        at = &(*at)->next;
    }
    *at = copy->next;
    free_snapshot(copy->snapshot);
    raft_free(copy);
}

/* ---- loading ---- */

static struct raft_snapshot *make_empty(void)
{
    struct raft_snapshot *snapshot = raft_calloc(1, sizeof *snapshot);
    struct raft_buffer *buffer = raft_calloc(1, sizeof *buffer);

    if (snapshot == NULL || buffer == NULL) {
        raft_free(snapshot);
        raft_free(buffer);
        return NULL;
    }
    snapshot->bufs = buffer;
    snapshot->n_bufs = 1;
    return snapshot;
}

/* libraft sends the snapshot from inside the callback. After an error it asks again when its
 * time-out has passed. */
void guard_answer_waiters(struct guard *guard, int status)
{
    while (guard->shared.waiters != NULL) {
        struct flow_waiter waiter = *guard->shared.waiters;
        struct raft_snapshot *empty = status == 0 ? make_empty() : NULL;

        raft_free(guard->shared.waiters);
        guard->shared.waiters = waiter.next;
        waiter.cb(waiter.request, empty, status == 0 && empty == NULL ? RAFT_NOMEM : status);
    }
}

static void offer_newest(struct guard *guard)
{
    struct flow_copy *copy = guard->shared.copies;

    copy->users++;
    guard_answer_waiters(guard, 0);
    release_copy(&guard->shared, copy);
}

static void loaded(struct raft_io_snapshot_get *request, struct raft_snapshot *snapshot, int status)
{
    struct guard *guard = request->data;
    struct flow_copy *copy = status == 0 ? raft_malloc(sizeof *copy) : NULL;

    guard->shared.loading = false;
    if (status != 0) {
        guard_answer_waiters(guard, status);
    } else if (copy == NULL) {
        free_snapshot(snapshot);
        guard_answer_waiters(guard, RAFT_NOMEM);
    } else {
        *copy = (struct flow_copy){.next = guard->shared.copies, .snapshot = snapshot};
        guard->shared.copies = copy;
        offer_newest(guard);
    }
}

/* Begin to load the newest snapshot, unless it is in memory or being loaded. */
static int load_newest(struct guard *guard)
{
    struct flow_shared *shared = &guard->shared;
    int status;

    if (shared->loading || (shared->copies != NULL && shared->copies->snapshot->index >=
                                                          guard->raft->log.snapshot.last_index)) {
        return 0;
    }
    shared->load.data = guard;
    status = guard->inner->snapshot_get(guard->inner, &shared->load, loaded);
    shared->loading = status == 0;
    return status;
}

int guard_get_shared(struct guard *guard, struct raft_io_snapshot_get *request,
                     raft_io_snapshot_get_cb cb)
{
    struct flow_waiter *waiter = raft_malloc(sizeof *waiter);
    int status = waiter != NULL ? load_newest(guard) : RAFT_NOMEM;

    if (status != 0) {
        raft_free(waiter);
        return status;
    }
    *waiter = (struct flow_waiter){.next = guard->shared.waiters, .request = request, .cb = cb};
    guard->shared.waiters = waiter;
    return 0;
}

void guard_tick_shared(struct guard *guard)
{
    if (guard->shared.waiters != NULL && load_newest(guard) == 0 && !guard->shared.loading) {
        offer_newest(guard);
    }
}

/* ---- sending ---- */

/* A standby cannot catch up with a snapshot from which the log no longer continues. It starts again
 * with the newest one, so that the older copy is freed. */
static struct flow_copy *choose_for_standby(struct guard *guard)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct flow *flow = &guard->flows[i];

        if (flow->outgoing.request == NULL || !members_is_standby(guard->raft, flow->server)) {
            continue;
        }
        if (guard_log_term(guard->raft, flow->snapshot_index) != 0) {
            return ((struct use *)flow->outgoing.request)->copy;
        }
        if (flow->snapshot_index < guard->shared.copies->snapshot->index) {
            guard_restart_outgoing(guard, flow);
        }
    }
    return guard->shared.copies;
}

static void use_ended(struct raft_io_send *request, int status)
{
    struct use use = *(struct use *)request;

    raft_free(request);
    release_copy(use.shared, use.copy);
    use.cb(use.original, status);
}

int guard_send_shared(struct guard *guard, struct flow *flow, struct raft_io_send *request,
                      const struct raft_message *message, raft_io_send_cb cb)
{
    struct use *use = flow != NULL ? raft_malloc(sizeof *use) : NULL;
    struct raft_message filled = *message;
    struct flow_copy *copy;
    int status;

    if (use == NULL) {
        return RAFT_NOCONNECTION;
    }
    guard_end_outgoing(flow);
    copy = members_is_standby(guard->raft, flow->server) ? choose_for_standby(guard)
                                                         : guard->shared.copies;
    copy->users++;
    *use = (struct use){.original = request, .cb = cb, .shared = &guard->shared, .copy = copy};
    filled.install_snapshot.last_index = copy->snapshot->index;
    filled.install_snapshot.last_term = copy->snapshot->term;
    filled.install_snapshot.conf_index = copy->snapshot->configuration_index;
    filled.install_snapshot.conf = copy->snapshot->configuration;
    filled.install_snapshot.data = copy->snapshot->bufs[0];
    status = guard_send_snapshot(guard, flow, &use->request, &filled, use_ended);
    if (status != 0) {
        release_copy(&guard->shared, copy);
        raft_free(use);
    }
    return status;
}
