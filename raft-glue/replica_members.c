/* Says which members this node hears, and checks the daemon's changes of the membership. */
#include <string.h>

#include "raft-glue/replica_private.h"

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

    return replica_hears_unlocked(replica, id) && replica_stores(replica, id) &&
           (says == NULL || !(node_flag_in(says->condition.flags, NODE_FLAG_UNRECORDED) ||
                              says->condition.catching_up));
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

_Static_assert(REPLICA_STALL_MS == RECONFIGURE_STALL_MS, "replica.h repeats the limit");

static QH_RESULT begin_change(struct replica *replica, enum reconfigure_state state, uint64_t id,
                              const char *name, replica_changed_cb cb, void *data)
{
    struct reconfigure_order order = {.state = state, .id = id, .cb = cb, .data = data};

    (void)strncpy(order.name, name, sizeof order.name - 1);
    return reconfigure_begin(&replica->change, &order, uv_now(replica->loop));
}

/* If a server was added but never got a role, adding it again continues with the step @assign. */
static QH_RESULT add_server(struct replica *replica, uint64_t id, const char *name,
                            enum reconfigure_state assign, replica_changed_cb cb, void *data)
{
    const struct raft_server *member = members_find(&replica->raft, id);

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
    return begin_change(replica, assign, id, name, cb, data);
}

QH_RESULT replica_add(struct replica *replica, uint64_t id, const char *name, replica_changed_cb cb,
                      void *data)
{
    return add_server(replica, id, name, RECONFIGURE_PROMOTING, cb, data);
}

QH_RESULT replica_add_standby(struct replica *replica, uint64_t id, const char *name,
                              replica_changed_cb cb, void *data)
{
    return add_server(replica, id, name, RECONFIGURE_STANDING_BY, cb, data);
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

    return err == QH_OK
               ? begin_change(replica, RECONFIGURE_PROMOTING, id, member->address, cb, data)
               : err;
}

QH_RESULT replica_demote(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data)
{
    const struct raft *raft = &replica->raft;
    enum qh_err err = check_role(members_find(raft, id), RAFT_STANDBY);

    if (err != QH_OK) {
        return err;
    }
    return id != raft->id ? begin_change(replica, RECONFIGURE_STANDING_BY, id, "", cb, data)
                          : QH_EREFUSED;
}

void replica_interrupt_add(struct replica *replica)
{
    reconfigure_interrupt(&replica->change);
}

QH_RESULT replica_remove(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data)
{
    if (members_find(&replica->raft, id) == NULL) {
        return QH_ENOTFOUND;
    }
    return begin_change(replica, RECONFIGURE_REMOVING, id, "", cb, data);
}

bool replica_has_member(const struct replica *replica, uint64_t id)
{
    return members_find(&replica->raft, id) != NULL;
}
