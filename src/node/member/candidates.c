/* Names and admits the servers that may lead. See candidates.h. */
#include "node/member/candidates.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/number.h"
#include "node/control/control.h"
#include "raft-glue/disk/identity.h"
#include "wire/frame.h"

/* ---- the member that is asked ---- */

static void add_name(Quadhsm__Candidates *answer, const struct directory_node *node)
{
    Quadhsm__JoinNode *copy =
        request_append_message(&answer->nodes, &answer->n_nodes, &quadhsm__join_node__descriptor);

    if (copy != NULL) {
        copy->raft_id = node->raft_id;
        copy->node = wire_string(node->name);
        copy->peer_host = wire_string(node->peer_host);
        copy->peer_port = node->peer_port;
        copy->pin = wire_bytes((struct bytes){node->pin, node->has_pin ? sizeof node->pin : 0});
    }
}

void candidates_name(struct request *request)
{
    const struct replica *replica = control_replica(request->node->control);
    const struct directory *directory = view_directory(request->node->view);
    Quadhsm__Candidates *answer =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_CANDIDATES);
    struct replica_status status;

    if (answer == NULL) {
        return;
    }
    replica_status(replica, &status);
    answer->leads = status.leader != 0;
    for (unsigned i = 0; i < status.peer_count; i++) {
        const struct replica_peer_status *peer = &status.peers[i];
        const struct directory_node *node = directory_node(directory, peer->id);

        if (peer->id == request->message->announce->raft_id) {
            answer->start_count = peer->past.start_count;
            answer->committed_index = peer->past.committed_index;
        }
        if (node != NULL && node_kind_has_master_key(node->kind) &&
            (answer->leads ? peer->id == status.leader
                           : peer->voter && replica_hears_unlocked(replica, peer->id))) {
            add_name(answer, node);
        }
    }
}

/* ---- the node that asks ---- */

static void add(struct candidates *candidates, const Quadhsm__JoinNode *named)
{
    struct replica_node node = {.port = (uint16_t)named->peer_port, .kind = NODE_KIND_HSM};

    for (unsigned i = 0; i < candidates->count; i++) {
        if (candidates->ids[i] == named->raft_id) {
            return;
        }
    }
    if (candidates->count < VOTERS_MAX && named->raft_id != 0 && identity_name_valid(named->node) &&
        strlen(named->peer_host) < sizeof node.host && named->peer_port == node.port) {
        (void)snprintf(node.name, sizeof node.name, "%s", named->node);
        (void)snprintf(node.host, sizeof node.host, "%s", named->peer_host);
        if (named->pin.len == sizeof node.pin) {
            memcpy(node.pin, named->pin.data, sizeof node.pin);
        }
        candidates->ids[candidates->count] = named->raft_id;
        candidates->nodes[candidates->count++] = node;
    }
}

void candidates_collect(struct candidates *candidates, const Quadhsm__Response *response)
{
    const Quadhsm__Candidates *answer;

    if (response == NULL || response->result_case != QUADHSM__RESPONSE__RESULT_CANDIDATES) {
        return;
    }
    answer = response->candidates;
    candidates->past.start_count = number_max(candidates->past.start_count, answer->start_count);
    candidates->past.committed_index =
        number_max(candidates->past.committed_index, answer->committed_index);
    if (answer->leads && !candidates->leads) {
        candidates->leads = true;
        candidates->count = 0;
    }
    for (size_t i = 0; i < answer->n_nodes && answer->leads == candidates->leads; i++) {
        add(candidates, answer->nodes[i]);
    }
}

static bool is_stranger(const struct node *node, uint64_t id, const struct replica_node *address)
{
    const struct directory *directory = view_directory(node->view);
    const struct directory_node *known = directory_node(directory, id);

    if (known == NULL) {
        return !directory_is_removed(directory, id) &&
               !replica_has_pin(control_replica(node->control), id);
    }
    return node_kind_has_master_key(known->kind) && strcmp(known->name, address->name) == 0 &&
           strcmp(known->name, node->config->node) != 0 &&
           !replica_hears(control_replica(node->control), id) &&
           (!replica_has_member(control_replica(node->control), id) ||
            strcmp(known->peer_host, address->host) != 0 || known->peer_port != address->port);
}

/* The replica has room for one stranger. Each round draws again, because the log of some candidates
 * may be too short to win. */
void candidates_admit(const struct candidates *candidates, const struct node *node)
{
    unsigned strangers = 0, chosen = 0;

    view_enter();
    for (unsigned i = 0; i < candidates->count; i++) {
        if (is_stranger(node, candidates->ids[i], &candidates->nodes[i]) &&
            randombytes_uniform(++strangers) == 0) {
            chosen = i;
        }
    }
    view_leave();
    if (strangers > 0 &&
        replica_admit_leader(control_replica(node->control), candidates->ids[chosen],
                             &candidates->nodes[chosen]) != QH_OK) {
        log_debug("a server that may lead was not admitted: node=%s",
                  candidates->nodes[chosen].name);
    }
}
