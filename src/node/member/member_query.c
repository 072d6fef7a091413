/* Finds the client addresses of the other data nodes, and signs questions to them. */
#include "node/member/member_query.h"

#include <sodium.h>
#include <stdlib.h>

#include "hsm/formats.h"
#include "node/control/left_out.h"
#include "node/member/witness_signature.h"
#include "node/disk/tls_cert.h"
#include "node/disk/tls_key.h"
#include "node/jobs/addresses.h"

bool member_query_is_cut_off(const struct node *node)
{
    const struct replica *replica = control_replica(node->control);
    const struct directory *directory = view_directory(node->view);
    struct replica_status status;
    unsigned voters = 0, heard = 0;

    replica_status(replica, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        const struct replica_peer_status *peer = &status.peers[i];
        const struct directory_node *known = directory_node(directory, peer->id);

        voters += peer->voter;
        heard += peer->voter && known != NULL &&
                 (peer->id == status.id || (node_kind_has_master_key(known->kind) &&
                                            replica_hears_unlocked(replica, peer->id)));
    }
    return 2 * heard <= voters;
}

/* Add the nodes that are known to be @unlocked, or the others, in a random order. */
static void add_group(struct member_query *query, const struct directory_node *nodes,
                      unsigned count, bool unlocked)
{
    const struct replica *replica = control_replica(query->node->control);
    const struct directory *directory = view_directory(query->node->view);
    bool pinned = !query->suspects && !member_query_is_cut_off(query->node);
    unsigned first = query->count;

    for (unsigned i = 0; i < count && query->count < NODES_MAX; i++) {
        if (node_kind_serves(nodes[i].kind) && nodes[i].raft_id != query->raft_id &&
            nodes[i].client_port != 0 &&
            replica_hears_unlocked(replica, nodes[i].raft_id) == unlocked) {
            struct join_client_member *member =
                &query->members[first + randombytes_uniform(query->count - first + 1)];

            query->members[query->count++] = *member;
            *member =
                join_client_member_at(nodes[i].client_host, nodes[i].client_port,
                                      pinned ? formats_pin(directory, nodes[i].raft_id) : NULL);
            member->left_out = left_out_may_be(query->node->control, nodes[i].raft_id,
                                               atomic_load(&query->node->generation));
        }
    }
}

void member_query_init(struct member_query *query, const struct node *node, bool suspects)
{
    struct directory_node saved[NODES_MAX];
    const struct directory *directory;
    unsigned saved_count;
    struct replica_status status;

    control_status(node->control, &status);
    *query = (struct member_query){
        .node = node, .raft_id = status.id, .suspects = suspects && status.newer_generation};
    VIEW_SCOPED;
    directory = view_directory(node->view);
    if (directory->node_count > 0) {
        add_group(query, directory->nodes, directory->node_count, true);
        add_group(query, directory->nodes, directory->node_count, false);
    } else if (addresses_read(node->config->data, saved, &saved_count) == QH_OK) {
        add_group(query, saved, saved_count, true);
        add_group(query, saved, saved_count, false);
    }
}

void member_query_shorten(struct member_query *query)
{
    query->count = query->count < MEMBER_QUERY_ROUND_MAX ? query->count : MEMBER_QUERY_ROUND_MAX;
}

void member_query_close(struct member_query *query)
{
    secret_free(query->key);
    buffer_free(&query->certificate);
    free(query->signature.data);
}

void member_query_free(void *state)
{
    member_query_close(state);
    free(state);
}

QH_RESULT member_query_load(struct member_query *query)
{
    const struct node_config *config = query->node->config;
    struct pki_life life;
    enum qh_err err = tls_key_load(config, control_cluster(query->node->control), &query->key);

    if (err == QH_OK) {
        err = tls_cert_read(config, &query->certificate, &life);
    }
    return err == QH_OK ? tls_cert_authority(config, query->authority) : err;
}

QH_RESULT member_query_sign(struct member_query *query, const uint8_t hash[FINGERPRINT_SIZE],
                            ProtobufCBinaryData *ret_signature)
{
    enum qh_err err;

    free(query->signature.data);
    query->signature = (ProtobufCBinaryData){0};
    err = witness_signature_sign(query->key, hash, &query->signature);
    *ret_signature = query->signature;
    return err;
}
