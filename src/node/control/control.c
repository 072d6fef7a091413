/* Access to the control thread's state. */
#include "node/control/control.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/distance.h"
#include "node/control/control_private.h"

struct replica *control_replica(const struct control *control)
{
    return control->replica;
}

const struct store *control_store(const struct control *control)
{
    return replica_store(control->replica);
}

const uint8_t *control_cluster(const struct control *control)
{
    return control->cluster;
}

const struct keyring *control_keyring(const struct control *control)
{
    return control->keyring;
}

const struct secret *control_master_key(const struct control *control)
{
    return control->cmk;
}

uv_loop_t *control_loop(const struct control *control)
{
    return control->loop;
}

bool control_is_locked(const struct control *control)
{
    return control->keyring == NULL && node_kind_has_master_key(control->node->config->kind);
}

bool control_is_started(const struct control *control)
{
    return control->state == CONTROL_STARTED;
}

bool control_is_stopping(const struct control *control)
{
    return control->state == CONTROL_STOPPING;
}

void control_status(const struct control *control, struct replica_status *ret_status)
{
    replica_status(control->replica, ret_status);
}

void control_own_status(const struct control *control, struct replica_status *ret_status)
{
    replica_own_status(control->replica, ret_status);
}

bool control_is_leader(const struct control *control)
{
    struct replica_status status;

    control_own_status(control, &status);
    return status.ready;
}

bool control_is_sole_voter(const struct control *control)
{
    struct replica_status status;

    control_status(control, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        if (status.peers[i].voter && status.peers[i].id != status.id) {
            return false;
        }
    }
    return status.ready;
}

uint64_t control_raft_id(const struct control *control)
{
    struct replica_status status;

    control_own_status(control, &status);
    return status.id;
}

QH_RESULT control_load_record(const struct control *control, const struct record_key *key,
                              const ProtobufCMessageDescriptor *type, void *ret_message)
{
    ProtobufCMessage *message;
    enum qh_err err =
        record_load(control->keyring, control_store(control), key, type, &message, NULL);

    if (err == QH_OK) {
        memcpy(ret_message, &message, sizeof(void *));
    }
    return err;
}

bool control_is_booting(const struct control *control)
{
    return control->booting != NULL || control->unlocking;
}

void control_begin_booting(struct control *control, const void *owner)
{
    QH_ASSERT(control->booting == NULL);
    control->booting = owner;
}

bool control_end_booting(struct control *control, const void *owner)
{
    if (control->booting != owner) {
        return false;
    }
    control->booting = NULL;
    return true;
}

uint64_t control_lost_revision(const struct control *control)
{
    return control->lost_revision;
}

bool control_is_alone(const struct node *node)
{
    unsigned limit_ms = distance_limit_ms(CONTROL_ALONE_MS, CONTROL_ALONE_ROUND_TRIPS,
                                          atomic_load(&node->round_trip_ms));
    uint64_t seen_ms = atomic_load(&node->leader_seen_ms);
    /* A withdrawn node does not listen for a leader. */
    uint64_t withdrawn_ms = atomic_load(&node->withdrawn_ms);

    return !atomic_load(&node->has_leader) &&
           clock_monotonic_ms() - (seen_ms > withdrawn_ms ? seen_ms : withdrawn_ms) > limit_ms;
}
