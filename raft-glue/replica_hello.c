/* Makes this node's hello, and decides by a peer's hello whether the peer may connect. */
#include "raft-glue/replica_hello.h"

#include <string.h>

#include "raft-glue/replica_private.h"

/* Returns true if this node may talk to a server with this id and name. A newcomer accepts all
 * configured nodes. */
static bool may_be_member(const struct replica *replica, const struct transport_hello *hello)
{
    const struct raft_server *server = members_find(&replica->raft, hello->id);

    if (server != NULL) {
        return strcmp(server->address, hello->name) == 0;
    }
    if (hello->id == replica->guest.id) {
        return strcmp(replica->guest.node.name, hello->name) == 0;
    }
    if (replica_net_is_newcomer(replica)) {
        return replica_net_find_node(replica, hello->name) != NULL;
    }
    return false;
}

bool replica_hello_is_admitted(void *data, const struct transport_hello *hello)
{
    const struct replica *replica = data;

    return !replica->admission.left_out && may_be_member(replica, hello) &&
           replica_pins_check(replica, hello) == QH_OK;
}

bool replica_hello_is_data_member(const struct replica *replica,
                                  const struct transport_hello *hello)
{
    const struct raft_server *server = members_find(&replica->raft, hello->id);

    return server != NULL && node_kind_has_master_key(replica_net_kind(replica, server)) &&
           memcmp(hello->cluster, replica->identity.cluster, sizeof hello->cluster) == 0 &&
           may_be_member(replica, hello) && replica_pins_check(replica, hello) == QH_OK;
}

uint64_t replica_hello_nonce(const struct replica *replica)
{
    return replica->identity.nonce;
}

bool replica_hello_hears_other(const struct replica *replica, uint64_t id, uint64_t nonce)
{
    return nonce != REPLICA_NONCE_UNKNOWN && replica_hears(replica, id) &&
           nonce != identity_peer_nonce(&replica->identity, id);
}

void replica_set_left_out(struct replica *replica, bool left_out)
{
    replica->admission.left_out = left_out;
    replica->admission.superseded = false;
    if (replica->transport != NULL) {
        transport_close_unless(replica->transport, replica_hello_is_admitted);
    }
}

void replica_hello_fill(void *data, struct transport_hello *ret_hello)
{
    const struct replica *replica = data;
    const struct identity *identity = &replica->identity;
    struct transport_hello hello = {.generation = identity->generation,
                                    .id = identity->id,
                                    .start_count = identity->start_count,
                                    .nonce = identity->nonce,
                                    .term = replica->spool.stored_term};

    memcpy(hello.cluster, identity->cluster, sizeof hello.cluster);
    memcpy(hello.name, identity->name, sizeof hello.name);
    *ret_hello = hello;
}

/* A node that was never a member has no history that could contradict the cluster's. If it is about
 * to join a recovered cluster, it takes over the cluster's generation. The peer may have refused
 * this connection because of the old generation, but the next attempt sends the new one. */
static enum qh_err check_generation(struct replica *replica, const struct transport_hello *hello)
{
    if (hello->generation == replica->identity.generation) {
        return replica->admission.left_out ? QH_EGENERATION : QH_OK;
    }
    if (hello->generation < replica->identity.generation || replica->identity.member ||
        replica->raft.configuration.n != 0 || !replica_hello_is_admitted(replica, hello)) {
        replica->newer_generation |= hello->generation > replica->identity.generation &&
                                     !replica_hello_hears_other(replica, hello->id, hello->nonce);
        return QH_EGENERATION;
    }
    replica->identity.generation = hello->generation;
    replica->admission.adopted_ms = uv_now(replica->loop);
    replica_fault_store_identity(replica);
    return QH_OK;
}

static bool is_connected(const struct replica *replica, uint64_t id)
{
    return transport_peer_present(replica->transport, id) ||
           transport_connected(replica->transport, TRANSPORT_RAFT, id) ||
           transport_connected(replica->transport, TRANSPORT_RPC, id);
}

/* Nothing about a rival is stored before it has passed this check. */
static enum qh_err check_rival(struct replica *replica, const struct transport_hello *hello)
{
    static const enum qh_err answers[] = {[RIVALS_SUCCESSOR] = QH_OK,
                                          [RIVALS_UNDECIDED] = QH_ECANCELED,
                                          [RIVALS_DUPLICATE] = QH_EEXIST};
    const struct peer_report *report = replica_reports_find(replica, hello->id);
    uint64_t nonce = identity_peer_nonce(&replica->identity, hello->id);
    struct rivals_incumbent incumbent = {.connected = is_connected(replica, hello->id),
                                         .heard = replica_reports_view(replica, hello->id).heard,
                                         .ended = replica_refusals_saw_end(replica, hello->id),
                                         .displaced = hello->dialled};

    if (nonce == 0 || nonce == hello->nonce) {
        return QH_OK;
    }
    if (report != NULL && transport_connected(replica->transport, TRANSPORT_RPC, hello->id)) {
        incumbent.report_ms = report->received_ms;
    }
    return answers[rivals_judge(&replica->admission.rivals, hello->nonce, &incumbent,
                                uv_now(replica->loop))];
}

/* A peer that can be told of its rollback may connect, but the guard counts nothing from it.
 * Without a stored refusal the hello may be late, or the previous start still has connections. */
static enum qh_err hold_rolled_back(struct replica *replica, const struct transport_hello *hello,
                                    bool is_new_start)
{
    if (!identity_hold_peer(&replica->identity, hello->id, hello->nonce)) {
        if (is_new_start) {
            return QH_ECANCELED;
        }
        /* The term of a running process has gone back, as after a snapshot with its memory. */
        identity_refuse_peer(&replica->identity, hello->id);
        replica_fault_store_identity(replica);
    }
    if (is_new_start || !guard_suspects(&replica->guard, hello->id)) {
        replica_doubt_suspect(replica, hello->id, DISK_DOUBT_STARTS);
    }
    return QH_OK;
}

static enum qh_err check_rollback(struct replica *replica, const struct transport_hello *hello)
{
    struct identity_peer peer = {.id = hello->id,
                                 .start_count = hello->start_count,
                                 .nonce = hello->nonce,
                                 .term = hello->term,
                                 .began_ms = hello->began_ms,
                                 .seen_ms = uv_now(replica->loop)};
    bool is_new_start = hello->nonce != identity_peer_nonce(&replica->identity, hello->id);
    bool changed = false;
    enum qh_err err =
        identity_admit_peer(&replica->identity, &peer, is_connected(replica, hello->id), &changed);

    if (changed) {
        replica_fault_store_identity(replica);
    }
    if (err == QH_EROLLEDBACK && hello->reads_doubts && hello->id != replica->identity.id) {
        return hold_rolled_back(replica, hello, is_new_start);
    }
    if (err == QH_OK && guard_suspects(&replica->guard, hello->id)) {
        replica_doubt_suspect(replica, hello->id, DISK_DOUBT_NONE); /* The original is back. */
    }
    return err;
}

enum qh_err replica_hello_check(void *data, const struct transport_hello *hello)
{
    struct replica *replica = data;
    enum qh_err err;

    if (memcmp(hello->cluster, replica->identity.cluster, sizeof hello->cluster) != 0) {
        return QH_EPEER;
    }
    err = check_generation(replica, hello);
    if (err != QH_OK) {
        return err;
    }
    err = may_be_member(replica, hello) ? replica_pins_check(replica, hello) : QH_EPEER;
    if (err != QH_OK) {
        return err;
    }
    if (hello->format < replica->identity.format) {
        return QH_EVERSION;
    }
    if (replica_net_is_newcomer(replica)) {
        (void)replica_net_remember_peer(replica, hello->id, hello->name);
    }
    err = check_rival(replica, hello);
    if (err != QH_OK) {
        return err;
    }
    return check_rollback(replica, hello);
}
