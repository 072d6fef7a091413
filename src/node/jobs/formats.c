/* The leader writes into each node's record which version the node announced when it connected,
 * whether that is higher or lower than before. When all members read a newer version, the leader
 * raises the version that may be written. A node cannot do this for itself, because a witness has
 * no key, and because a build that is older than these records does not know them. */
#include "node/jobs/formats.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "crypto/key/pq.h"
#include "hsm/formats.h"
#include "hsm/record.h"
#include "node/audit/own_change.h"
#include "node/control/control_private.h"
#include "node/disk/tls_key.h"
#include "node/jobs/voters.h"
#include "wire/frame.h"

#define FORMATS_INTERVAL_MS 200u

/* Fields of the record that this build does not know are preserved. */
static QH_RESULT build_statement(const struct control *control, uint64_t raft_id, unsigned format,
                                 struct buffer *ret_transaction)
{
    const struct store *store = replica_store(control->replica);
    struct record_key key = record_key_node(raft_id);
    char details[NODE_NAME_LENGTH_MAX + 32u];
    struct txn_builder builder;
    ProtobufCMessage *message;
    enum qh_err err =
        record_load(control->keyring, store, &key, &qhrec__node__descriptor, &message, NULL);

    if (err != QH_OK) {
        return err;
    }
    ((Qhrec__Node *)message)->format = format > 1 ? format : 0;
    (void)snprintf(details, sizeof details, "node=%s format=%u", ((Qhrec__Node *)message)->name,
                   format);
    own_change_begin(&builder, store);
    own_change_compare(&builder, store, &key);
    err = own_event_put(&builder, control, &key, message, "node_format", details, ret_transaction);
    wire_message_free(message);
    return err;
}

uint32_t control_formats_abilities(void)
{
    return key_pq_available() ? 1u << QUADHSM__ABILITY__ABILITY_POST_QUANTUM : 0;
}

/* Each data node writes its own abilities, because it has the key. Errors: QH_ENOTFOUND if the
 * record is up to date, or if no change is possible now. */
static QH_RESULT build_abilities(const struct control *control, const struct directory *directory,
                                 uint64_t raft_id, struct buffer *ret_transaction)
{
    const struct directory_node *self = directory_node(directory, raft_id);
    const struct store *store = replica_store(control->replica);
    struct record_key key = record_key_node(raft_id);
    uint32_t abilities = control_formats_abilities();
    char details[NODE_NAME_LENGTH_MAX + 32u];
    struct txn_builder builder;
    ProtobufCMessage *message;
    enum qh_err err;

    if (self == NULL || self->abilities == abilities || control_is_alone(control->node)) {
        return QH_ENOTFOUND;
    }
    err = record_load(control->keyring, store, &key, &qhrec__node__descriptor, &message, NULL);
    if (err != QH_OK) {
        return err;
    }
    ((Qhrec__Node *)message)->abilities = abilities;
    (void)snprintf(details, sizeof details, "node=%s abilities=%u", self->name, abilities);
    own_change_begin(&builder, store);
    own_change_compare(&builder, store, &key);
    err =
        own_event_put(&builder, control, &key, message, "node_abilities", details, ret_transaction);
    wire_message_free(message);
    return err;
}

/* The transaction is refused if a member's record has changed or a node was added meanwhile. */
static QH_RESULT build_raise(const struct control *control, const struct directory *directory,
                             struct buffer *ret_transaction)
{
    const struct store *store = replica_store(control->replica);
    struct record_key key = record_key_format();
    struct record_key nodes = record_prefix("n");
    struct txn_builder builder;
    Qhrec__Format format;
    char details[32];

    qhrec__format__init(&format);
    format.writable = formats_common(directory);
    (void)snprintf(details, sizeof details, "format=%u", format.writable);
    own_change_begin(&builder, store);
    own_change_compare(&builder, store, &key);
    for (unsigned i = 0; i < directory->node_count; i++) {
        struct record_key node = record_key_node(directory->nodes[i].raft_id);

        own_change_compare(&builder, store, &node);
    }
    txn_build_compare(&builder, TXN_FEWER_THAN, record_key_bytes(&nodes),
                      directory->node_count + 1u);
    return own_event_put(&builder, control, &key, &format.base, "cluster_format", details,
                         ret_transaction);
}

/* Returns 0 if the node is not connected. */
static unsigned format_now(const struct replica_status *status, uint64_t raft_id)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        if (status->peers[i].id == raft_id) {
            return status->peers[i].format;
        }
    }
    return 0;
}

/* Errors: QH_ENOTFOUND if the records are as they should be. */
static QH_RESULT build_next(const struct control *control, const struct directory *directory,
                            const struct replica_status *status, struct buffer *ret_transaction)
{
    bool all_connected = true;

    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        unsigned format = format_now(status, node->raft_id);

        if (format != 0 && format != node->format) {
            return build_statement(control, node->raft_id, format, ret_transaction);
        }
        all_connected = all_connected && format != 0;
    }
    /* A disconnected node may come back with an older build. */
    if (all_connected && formats_common(directory) > formats_writable(directory)) {
        return build_raise(control, directory, ret_transaction);
    }
    return control->adding ? QH_ENOTFOUND : control_voters_build(control, status, ret_transaction);
}

static void on_written(void *data, const struct propose_result *result)
{
    struct control *control = data;

    (void)result; /* after a failure, a later tick tries again */
    control->formats.proposed = false;
}

void control_formats_tick(struct control *control, uint64_t now_ms)
{
    const struct directory *directory;
    struct replica_status status;
    struct buffer transaction;
    enum qh_err err = QH_ENOTFOUND;

    if (control->keyring == NULL || control->formats.proposed ||
        now_ms < control->formats.next_ms) {
        return;
    }
    control->formats.next_ms = now_ms + FORMATS_INTERVAL_MS;
    replica_status(control->replica, &status);
    view_enter();
    directory = view_directory(control->node->view);
    if (directory != NULL) {
        err = build_abilities(control, directory, status.id, &transaction);
    }
    if (directory != NULL && err == QH_ENOTFOUND && status.ready) {
        err = build_next(control, directory, &status, &transaction);
    }
    view_leave();
    if (err == QH_OK) {
        control->formats.proposed =
            replica_propose(control->replica, buffer_bytes(transaction), OWN_CHANGE_TIMEOUT_MS,
                            on_written, control) == QH_OK;
        buffer_free(&transaction);
    }
}

void control_formats_changed(struct control *control, const struct directory *directory)
{
    unsigned format = formats_writable(directory);

    /* A locked node cannot check the record's signature yet. This is called again when it can. */
    if (format <= control->formats.noted ||
        (control->keyring == NULL && node_kind_has_master_key(control->node->config->kind))) {
        return;
    }
    if (format > formats_current()) {
        log_error(
            "the cluster stores format version %u, and this build reads %u: install the build "
            "that the other nodes run",
            format, formats_current());
        exit(REPLICA_EXIT_FATAL);
    }
    if (replica_set_format(control->replica, format) != QH_OK) {
        log_error("cannot write %s/identity; check the disk, then restart the node",
                  control->node->config->data);
        exit(REPLICA_EXIT_FATAL);
    }
    if (format > 1) {
        log_info("the cluster stores format version %u: older builds are refused from now on",
                 format);
    }
    if (formats_allow(directory, FEATURE_SEALED_TLS_KEYS)) {
        node_key_hide(control->node->config, control->cluster, control->cmk);
    }
    control->formats.noted = format;
}
