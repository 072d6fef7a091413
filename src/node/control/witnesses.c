/* Counts witnesses and data nodes among the voters. See witnesses.h. */
#include "node/control/witnesses.h"

#include "hsm/invariants.h"

/* A member without any record counts as a data node. */
static enum node_kind kind_of(const struct directory *directory, uint64_t raft_id)
{
    const struct directory_node *node = directory_node(directory, raft_id);

    for (unsigned i = 0; node == NULL && i < directory->removed_count; i++) {
        if (directory->removed[i].raft_id == raft_id) {
            return directory->removed[i].kind;
        }
    }
    return node != NULL ? node->kind : NODE_KIND_HSM;
}

/* The surplus of witnesses among the voters. Removed and demoted nodes that still vote count only
 * with @leaving. */
static int surplus(const struct directory *directory, const struct replica_status *status,
                   bool leaving)
{
    int sum = 0;

    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];

        if (peer->voter && (leaving || !directory_is_removed(directory, peer->id))) {
            enum node_kind kind = kind_of(directory, peer->id);

            sum += invariants_surplus(leaving ? node_kind_with_vote(kind, true) : kind);
        }
    }
    return sum;
}

static bool is_data_voter(const struct directory *directory, const struct replica_status *status,
                          uint64_t raft_id)
{
    const struct replica_peer_status *peer = replica_status_peer(status, raft_id);

    return peer != NULL && peer->voter && node_kind_has_master_key(kind_of(directory, raft_id));
}

static QH_RESULT refuse(const char **ret_detail)
{
    *ret_detail = invariants_rule(BREACH_WITNESS_MAJORITY)->refusal;
    return QH_EREFUSED;
}

bool witnesses_are_majority(const struct directory *directory, const struct replica_status *status)
{
    return surplus(directory, status, true) > 0;
}

bool witnesses_allow_vote(const struct directory *directory, const struct replica_status *status,
                          enum node_kind kind)
{
    return node_kind_has_master_key(kind) || surplus(directory, status, false) < 0;
}

bool witnesses_allow_leaving(const struct directory *directory, const struct replica_status *status,
                             uint64_t raft_id)
{
    return !is_data_voter(directory, status, raft_id) || surplus(directory, status, true) < 0;
}

QH_RESULT witnesses_check_loss(const struct directory *directory,
                               const struct replica_status *status,
                               const struct directory_node *node, const char **ret_detail)
{
    int after = surplus(directory, status, false) - invariants_surplus(node->kind);

    return is_data_voter(directory, status, node->raft_id) && after > 0 ? refuse(ret_detail)
                                                                        : QH_OK;
}

QH_RESULT witnesses_check_token(const struct directory *directory, enum node_kind kind,
                                const struct directory_node *replaced, const char **ret_detail)
{
    int sum = invariants_surplus(kind);

    for (unsigned i = 0; i < directory->node_count; i++) {
        if (&directory->nodes[i] != replaced) {
            sum += invariants_surplus(directory->nodes[i].kind);
        }
    }
    return !node_kind_has_master_key(kind) && sum > 0 ? refuse(ret_detail) : QH_OK;
}
