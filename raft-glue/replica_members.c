/* Changes the membership. There is one change at a time, and each step waits until the rules allow
 * it. */
#include <string.h>

#include "base/log.h"
#include "raft-glue/replica_private.h"

#define APPEAR_DEADLINE_MS 5000u /* for a new server to connect */

/* libraft 0.15 may keep a pointer to a change after its callback or after an error. Therefore a
 * change is never freed. This costs a few bytes for each attempt of a rare command. */
struct change_request {
    struct raft_change raft_change;
    bool answered;
    int status;
};

static void finish_change(struct replica *replica, enum qh_err err)
{
    struct change change = replica->change;

    replica->change = (struct change){.state = CHANGE_IDLE};
    if (change.cb != NULL) {
        change.cb(change.data, err);
    }
}

/* Called from inside libraft, so this only notes the result. The tick continues. */
static void change_answered(struct raft_change *raft_change, int status)
{
    struct change_request *request = raft_change->data;

    request->answered = true;
    request->status = status;
}

static int submit_change(struct replica *replica, struct change_request *request)
{
    struct raft *raft = &replica->raft;
    struct raft_change *change = &request->raft_change;

    switch (replica->change.state) {
    case CHANGE_ADDING:
        return raft_add(raft, change, replica->change.id, replica->change.name, change_answered);
    case CHANGE_PROMOTING:
        return raft_assign(raft, change, replica->change.id, RAFT_VOTER, change_answered);
    case CHANGE_STANDING_BY:
        return raft_assign(raft, change, replica->change.id, RAFT_STANDBY, change_answered);
    case CHANGE_REMOVING:
        return raft_remove(raft, change, replica->change.id, change_answered);
    case CHANGE_IDLE:
    case CHANGE_ABDICATING:
    case CHANGE_TRANSFERRING:
        break;
    }
    return RAFT_INVALID;
}

struct peer_view replica_members_view(const struct replica *replica, uint64_t id)
{
    if (id == replica->raft.id) {
        return (struct peer_view){.heard = true};
    }
    return guard_needs_link(&replica->guard, id) ? replica_reports_view(replica, id)
                                                 : replica_relay_view(replica, id);
}

bool replica_hears(const struct replica *replica, uint64_t id)
{
    return replica_members_view(replica, id).heard;
}

bool replica_hears_unlocked(const struct replica *replica, uint64_t id)
{
    struct peer_view view = replica_members_view(replica, id);

    return view.heard &&
           (view.says == NULL || (!view.says->locked && !view.says->history_damaged &&
                                  view.says->condition.disk.doubt == DISK_DOUBT_NONE &&
                                  view.says->condition.disk_wait_ms == 0));
}

/* A peer that is far behind refuses its clients, or lacks their keys. */
bool replica_hears_serving(const struct replica *replica, uint64_t id)
{
    const struct report *says = replica_members_view(replica, id).says;

    return replica_may_take_over(replica, id) &&
           (says == NULL || !(says->condition.unrecorded || says->condition.catching_up));
}

void replica_forget_address(struct replica *replica, const char *name)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    unsigned kept = 0;

    for (unsigned i = 0; i < configuration->n; i++) {
        if (strcmp(configuration->servers[i].address, name) == 0) {
            return;
        }
    }
    for (unsigned i = 0; i < replica->node_count; i++) {
        if (strcmp(replica->nodes[i].name, name) != 0) {
            replica->nodes[kept++] = replica->nodes[i];
        }
    }
    replica->node_count = kept;
}

/* libraft accepts no other change during a promotion. Therefore a server that does not answer is
 * not promoted at all. A standby may have the whole log although its disk has stalled. */
static bool may_promote(const struct replica *replica)
{
    uint64_t id = replica->change.id;

    return replica->change.state != CHANGE_PROMOTING ||
           (members_is_standby(&replica->raft, id) ? replica_stores(replica, id)
                                                   : replica_hears(replica, id));
}

/* Move the limits of a promotion with the progress of the server. */
static void follow_promotion(struct replica *replica, uint64_t now_ms)
{
    struct change *change = &replica->change;
    uint64_t moved_ms = guard_moved_ms(&replica->guard, change->id);
    uint64_t end_ms =
        (moved_ms > change->submitted_ms ? moved_ms : change->submitted_ms) + REPLICA_STALL_MS;

    if (members_promote_until(&replica->raft, change->interrupted ? 0 : end_ms)) {
        change->deadline_ms = now_ms + CHANGE_DEADLINE_MS;
    }
}

static void end_promotion(struct replica *replica)
{
    if (replica->change.interrupted) {
        finish_change(replica, QH_ECANCELED);
        return;
    }
    log_warning(
        "a new node does not catch up: it has confirmed nothing for %u s node=%s; check its "
        "disk and its log, and that this node reaches its peer address",
        REPLICA_STALL_MS / 1000, replica->change.name);
    finish_change(replica, QH_ETIMEOUT);
}

static void start_step(struct replica *replica)
{
    bool removing =
        replica->change.state == CHANGE_REMOVING || replica->change.state == CHANGE_STANDING_BY;
    struct change_request *request;
    enum qh_err err = members_may_change(&replica->raft, replica->change.id, removing);
    int rv;

    if (err == QH_ENOTLEADER || err == QH_EREFUSED) {
        finish_change(replica, err);
        return;
    }
    if (err != QH_OK || !may_promote(replica) ||
        !guard_doubt_allows_change(&replica->guard, replica->change.id, removing)) {
        return; /* a voter is behind or another change is running; the next tick tries again */
    }
    request = raft_calloc(1, sizeof *request);
    if (request == NULL) {
        finish_change(replica, QH_ENOMEM);
        return;
    }
    request->raft_change.data = request;
    rv = submit_change(replica, request);
    if (rv == 0) {
        replica->change.request = request;
        replica->change.deadline_ms = uv_now(replica->loop) + CHANGE_DEADLINE_MS;
        replica->change.submitted_ms = uv_now(replica->loop);
        follow_promotion(replica, uv_now(replica->loop));
    } else if (rv == RAFT_NOTLEADER) {
        finish_change(replica, QH_ENOTLEADER);
    } else if (rv != RAFT_CANTCHANGE && rv != RAFT_NOCONNECTION) {
        log_warning("membership change refused: %s id=%llu", raft_errmsg(&replica->raft),
                    (unsigned long long)replica->change.id);
        finish_change(replica, QH_EREFUSED);
    }
}

static void end_step(struct replica *replica)
{
    int status = replica->change.request->status;

    replica->change.request = NULL;
    if (status == RAFT_LEADERSHIPLOST || status == RAFT_NOTLEADER) {
        finish_change(replica, QH_EUNKNOWN);
    } else if (status == RAFT_NOCONNECTION && replica->change.state == CHANGE_PROMOTING) {
        end_promotion(replica);
    } else if (status != 0) {
        return; /* The next tick tries again. */
    } else if (replica->change.state == CHANGE_ADDING) {
        replica->change.state = replica->change.after_adding;
        replica->change.deadline_ms = uv_now(replica->loop) + APPEAR_DEADLINE_MS;
    } else {
        finish_change(replica, QH_OK);
    }
}

static void tick_transfer(struct replica *replica)
{
    if (replica->raft.state != RAFT_LEADER) {
        if (replica->guard.role.leader != 0) {
            finish_change(replica,
                          replica->guard.role.leader == replica->change.id ? QH_OK : QH_EREFUSED);
        }
        return;
    }
    if (!replica->failover.transferring) {
        (void)failover_hand_over(&replica->failover, replica->change.id);
    }
}

static void tick_abdication(struct replica *replica)
{
    raft_id heir = failover_heir(&replica->failover, replica_net_must_not_lead, replica);

    if (replica->raft.state != RAFT_LEADER && replica->guard.role.leader != 0) {
        finish_change(replica, QH_ENOTLEADER);
    } else if (heir != 0) {
        (void)failover_hand_over(&replica->failover, heir);
    }
}

/* Returns true if an interrupted promotion of a standby is not with libraft yet. */
static bool ends_unsubmitted(const struct replica *replica)
{
    const struct change *change = &replica->change;

    return change->interrupted && change->request == NULL &&
           members_is_standby(&replica->raft, change->id);
}

void replica_members_tick(struct replica *replica, uint64_t now_ms)
{
    struct change *change = &replica->change;

    if (change->state == CHANGE_IDLE) {
        return;
    }
    if (change->request != NULL && change->request->answered) {
        end_step(replica);
    } else if (now_ms >= change->deadline_ms) {
        finish_change(replica, change->request != NULL ? QH_EUNKNOWN : QH_ETIMEOUT);
    } else if (change->state == CHANGE_TRANSFERRING) {
        tick_transfer(replica);
    } else if (change->state == CHANGE_ABDICATING) {
        tick_abdication(replica);
    } else if (ends_unsubmitted(replica)) {
        finish_change(replica, QH_ECANCELED);
    } else if (change->request == NULL) {
        start_step(replica);
    } else {
        follow_promotion(replica, now_ms);
    }
}

static QH_RESULT begin_change(struct replica *replica, enum change_state state, uint64_t id,
                              unsigned deadline_ms, replica_changed_cb cb, void *data)
{
    bool hands_over = state == CHANGE_TRANSFERRING || state == CHANGE_ABDICATING;

    /* A membership change needs a command that covers it (guard/mac.c). */
    if (replica->raft.state != RAFT_LEADER || (!hands_over && !guard_may_append(&replica->guard))) {
        return QH_ENOTLEADER;
    }
    if (replica->change.state != CHANGE_IDLE) {
        return QH_EBUSY;
    }
    replica->change = (struct change){.state = state,
                                      .id = id,
                                      .deadline_ms = uv_now(replica->loop) + deadline_ms,
                                      .cb = cb,
                                      .data = data};
    return QH_OK;
}

/* If a server was added but never got a role, adding it again continues with the step @assign. */
static QH_RESULT add_server(struct replica *replica, uint64_t id, const char *name,
                            enum change_state assign, replica_changed_cb cb, void *data)
{
    const struct raft_server *member = members_find(&replica->raft, id);
    enum qh_err err;

    if (id == 0 || !identity_name_valid(name)) {
        return QH_EINVAL;
    }
    if (member != NULL && (member->role != RAFT_SPARE || strcmp(member->address, name) != 0)) {
        return QH_EEXIST;
    }
    if (replica_net_find_node(replica, name) == NULL) {
        return QH_ENOTFOUND;
    }
    if (member == NULL &&
        replica->raft.configuration.n >= identity_members_max(&replica->identity)) {
        return QH_ELIMIT;
    }
    err = begin_change(replica, member == NULL ? CHANGE_ADDING : assign, id, CHANGE_DEADLINE_MS, cb,
                       data);
    if (err == QH_OK) {
        replica->change.after_adding = assign;
        (void)strncpy(replica->change.name, name, sizeof replica->change.name - 1);
    }
    return err;
}

QH_RESULT replica_add(struct replica *replica, uint64_t id, const char *name, replica_changed_cb cb,
                      void *data)
{
    return add_server(replica, id, name, CHANGE_PROMOTING, cb, data);
}

QH_RESULT replica_add_standby(struct replica *replica, uint64_t id, const char *name,
                              replica_changed_cb cb, void *data)
{
    return add_server(replica, id, name, CHANGE_STANDING_BY, cb, data);
}

/* Check that @member can get @role in place of the other one. */
static QH_RESULT check_role(const struct raft_server *member, int role)
{
    if (member == NULL) {
        return QH_ENOTFOUND;
    }
    if (member->role == RAFT_SPARE) {
        return QH_EINVAL;
    }
    return member->role == role ? QH_EEXIST : QH_OK;
}

QH_RESULT replica_promote(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data)
{
    const struct raft_server *member = members_find(&replica->raft, id);
    enum qh_err err = check_role(member, RAFT_VOTER);

    if (err == QH_OK) {
        err = begin_change(replica, CHANGE_PROMOTING, id, CHANGE_DEADLINE_MS, cb, data);
    }
    if (err == QH_OK) {
        (void)strncpy(replica->change.name, member->address, sizeof replica->change.name - 1);
    }
    return err;
}

QH_RESULT replica_demote(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data)
{
    const struct raft *raft = &replica->raft;
    enum qh_err err = check_role(members_find(raft, id), RAFT_STANDBY);

    if (err != QH_OK) {
        return err;
    }
    if (id != raft->id) {
        return begin_change(replica, CHANGE_STANDING_BY, id, CHANGE_DEADLINE_MS, cb, data);
    }
    if (guard_is_lone_voter(raft)) {
        return QH_EREFUSED;
    }
    return begin_change(replica, CHANGE_ABDICATING, id, 4 * raft->election_timeout, cb, data);
}

void replica_interrupt_add(struct replica *replica)
{
    replica->change.interrupted = replica->change.state == CHANGE_PROMOTING;
}

QH_RESULT replica_remove(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data)
{
    if (members_find(&replica->raft, id) == NULL) {
        return QH_ENOTFOUND;
    }
    return begin_change(replica, CHANGE_REMOVING, id, CHANGE_DEADLINE_MS, cb, data);
}

QH_RESULT replica_transfer(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data)
{
    const struct raft_server *member = members_find(&replica->raft, id);

    if (member == NULL) {
        return QH_ENOTFOUND;
    }
    if (member->role != RAFT_VOTER || id == replica->raft.id) {
        return QH_EINVAL;
    }
    return begin_change(replica, CHANGE_TRANSFERRING, id, 4 * replica->raft.election_timeout, cb,
                        data);
}

bool replica_has_member(const struct replica *replica, uint64_t id)
{
    return members_find(&replica->raft, id) != NULL;
}
