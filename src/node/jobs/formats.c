/* The leader writes into each node's record which version the node announced when it connected,
 * whether that is higher or lower than before. It also writes the pin of a node that joined without
 * one. When all members read a newer version, the leader raises the version that may be written, as
 * far as a hold allows. A node cannot state its version itself, because a witness has no key, and
 * because a build that is older than these records does not know them. */
#include "node/jobs/formats.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/number.h"
#include "crypto/key/pq.h"
#include "hsm/formats.h"
#include "node/audit/event.h"
#include "node/disk/box.h"
#include "node/disk/tls_key.h"
#include "node/jobs/hold.h"
#include "node/jobs/membership.h"
#include "node/jobs/voters.h"
#include "wire/frame.h"

struct state {
    unsigned noted; /* the version that the replica was told it may write */
    struct hold_marker marker;
};

/* Write c/format again as it is. This makes a raise fail that was computed before @list. */
static QH_RESULT fence_raise(const struct job *job, struct change_list *list)
{
    struct record_key key = record_key_format();
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = control_load_record(job->control, &key, &qhrec__format__descriptor, &message);

    return err == QH_OK ? change_update_record(list, job->control, &key, message) : err;
}

/* Until pins are in force, a record follows the key that its node shows. */
static bool needs_pin(const struct directory *directory, const struct directory_node *node,
                      const struct replica_peer_status *peer)
{
    return peer->format >= formats_version(FEATURE_PINS) &&
           formats_pin(directory, node->raft_id) == NULL &&
           !sodium_is_zero(peer->pin, sizeof peer->pin) &&
           memcmp(node->pin, peer->pin, sizeof peer->pin) != 0;
}

/* Fields of the record that this build does not know are preserved. */
static QH_RESULT build_statement(const struct job *job, const struct replica_peer_status *peer,
                                 bool with_pin, struct change_list *list)
{
    struct record_key key = record_key_node(peer->id);
    Qhrec__Node node;
    char details[NODE_NAME_LENGTH_MAX + 32u];
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = control_load_record(job->control, &key, &qhrec__node__descriptor, &message);

    if (err != QH_OK) {
        return err;
    }
    node = *(Qhrec__Node *)message;
    node.format = peer->format > 1 ? peer->format : 0;
    if (with_pin) {
        node.pin = wire_lend((struct bytes){peer->pin, sizeof peer->pin});
    }
    (void)snprintf(details, sizeof details, "node=%s format=%u", node.name, peer->format);
    err = audit_own_update(list, job->node, &key, &node.base, "node_format", details);
    return err == QH_OK && view_allows(job->node->view, FEATURE_REPLICAS) ? fence_raise(job, list)
                                                                          : err;
}

uint32_t formats_job_abilities(void)
{
    return key_pq_available() ? 1u << QUADHSM__ABILITY__ABILITY_POST_QUANTUM : 0;
}

/* Each data node writes its own abilities, because it has the key. Errors: QH_ENOTFOUND if the
 * record is up to date, or if no change is possible now. */
static QH_RESULT build_abilities(const struct job *job, const struct directory *directory,
                                 uint64_t raft_id, struct change_list *list)
{
    const struct directory_node *self = directory_node(directory, raft_id);
    struct record_key key = record_key_node(raft_id);
    uint32_t abilities = formats_job_abilities();
    char details[NODE_NAME_LENGTH_MAX + 32u];
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err;

    if (self == NULL || self->abilities == abilities || control_is_alone(job->node)) {
        return QH_ENOTFOUND;
    }
    err = control_load_record(job->control, &key, &qhrec__node__descriptor, &message);
    if (err != QH_OK) {
        return err;
    }
    ((Qhrec__Node *)message)->abilities = abilities;
    (void)snprintf(details, sizeof details, "node=%s abilities=%u", self->name, abilities);
    return audit_own_update(list, job->node, &key, message, "node_abilities", details);
}

/* A transaction has no room to compare the records of NODES_MAX nodes. A cluster that can have so
 * many relies on fence_raise() and on the count of the removed nodes. Older leaders do not fence.
 */
static void compare_members(const struct store *store, const struct directory *directory,
                            struct change_list *list)
{
    struct record_key nodes = record_prefix("n"), removed = record_prefix("x");

    change_compare(list, TXN_FEWER_THAN, record_key_bytes(&nodes), directory->node_count + 1u);
    if (formats_allow(directory, FEATURE_REPLICAS)) {
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&removed),
                       record_count(store, removed) + 1);
        return;
    }
    for (unsigned i = 0; i < directory->node_count; i++) {
        struct record_key node = record_key_node(directory->nodes[i].raft_id);

        change_compare_unchanged(list, store, &node);
    }
}

/* The transaction is refused if a member's version or the set of members has changed meanwhile. */
static QH_RESULT build_raise(const struct job *job, const struct directory *directory,
                             unsigned format, struct change_list *list)
{
    char details[32];
    enum qh_err err;

    (void)snprintf(details, sizeof details, "format=%u", format);
    compare_members(control_store(job->control), directory, list);
    err = hold_update_record(list, job->control, format, &directory->hold);
    return err == QH_OK ? audit_own_put(list, job->node, "cluster_format", details) : err;
}

/* Errors: QH_ENOTFOUND if the records are as they should be. */
static QH_RESULT build_next(const struct job *job, const struct directory *directory,
                            const struct replica_status *status, struct change_list *list)
{
    unsigned target = (unsigned)number_min(formats_common(directory), formats_limit(directory));
    bool all_connected = true;

    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        const struct replica_peer_status *peer = replica_status_peer(status, node->raft_id);
        unsigned format = peer != NULL ? peer->format : 0; /* 0: not connected */

        if (format != 0 && (format != node->format || needs_pin(directory, node, peer))) {
            return build_statement(job, peer, needs_pin(directory, node, peer), list);
        }
        all_connected = all_connected && format != 0;
    }
    /* A disconnected node may come back with an older build. */
    if (all_connected && target > formats_writable(directory)) {
        return build_raise(job, directory, target, list);
    }
    return membership_is_changing(job->control) ? QH_ENOTFOUND
                                                : voters_build(job->node, status, list);
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct directory *directory = view_directory(job->node->view);
    struct state *state = job->state;
    struct replica_status status;
    enum qh_err err = hold_build(&state->marker, job->node, list);

    if (err != QH_ENOTFOUND || hold_is_due(&state->marker, job->node)) {
        return err;
    }
    hold_tidy(&state->marker, job->node);
    control_status(job->control, &status);
    err = build_abilities(job, directory, status.id, list);
    return err == QH_ENOTFOUND && status.ready ? build_next(job, directory, &status, list) : err;
}

const struct job_type formats_job = {
    .every_ms = 200,
    .needs = JOB_UNLOCKED,
    .state_size = sizeof(struct state),
    .build = build,
};

void formats_job_changed(struct control *control, const struct directory *directory)
{
    const struct job *job = job_find(control, &formats_job);
    struct state *state = job->state;
    unsigned format = formats_writable(directory);

    if (!node_kind_serves(job->node->config->kind)) { /* a witness never runs the job */
        hold_tidy(&state->marker, job->node);
    }
    /* A locked node cannot check the record's signature yet. This is called again when it can. */
    if (format <= state->noted || control_is_locked(control)) {
        return;
    }
    if (format > formats_current()) {
        log_error(
            "the cluster stores format version %u, and this build reads %u: install the build "
            "that the other nodes run",
            format, formats_current());
        _exit(REPLICA_EXIT_FATAL);
    }
    replica_set_format(control_replica(control), format);
    if (format > 1) {
        log_info("the cluster stores format version %u: older builds are refused from now on",
                 format);
    }
    if (formats_allow(directory, FEATURE_SEALED_TLS_KEYS)) {
        /* A node that joins passes through old records, but has got its pins at the join. */
        box_settle(job->node->config, control_cluster(control), control_master_key(control),
                   !formats_allow(directory, FEATURE_PINS) &&
                       !replica_has_pin(control_replica(control), 0));
        tls_key_hide(job->node->config, control_cluster(control));
    }
    state->noted = format;
}
