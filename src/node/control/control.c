/* Access to the control thread's state. */
#include "node/control/control.h"

#include "base/assert.h"
#include "base/clock.h"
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

bool control_is_booting(const struct control *control)
{
    return control->booting != NULL;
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

void control_watch(struct control *control, struct request *request, control_look look)
{
    if (control->watching != NULL) {
        request_answer(control->watching, QH_ECANCELED, "the command was run again meanwhile");
    }
    control->watching = request;
    control->look = look;
}

bool control_is_alone(const struct node *node)
{
    return !atomic_load(&node->has_leader) &&
           clock_monotonic_ms() - atomic_load(&node->leader_seen_ms) > CONTROL_ALONE_MS;
}
