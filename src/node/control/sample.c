/* Copies the control thread's state. */
#include "node/control/sample.h"

#include <string.h>

#include "base/clock.h"
#include "hsm/last_backup.h"
#include "node/control/client_seen.h"
#include "node/control/client_times.h"
#include "node/control/concerns.h"
#include "node/control/control.h"
#include "node/control/last_copy.h"
#include "node/control/left_out.h"
#include "node/control/master_key.h"
#include "node/control/trail.h"
#include "node/control/wear.h"
#include "node/control/wrong_pins.h"

static void find_marked(const struct node *node, struct sample *sample)
{
    const struct directory *directory = view_directory(node->view);
    uint64_t stolen = master_key_stolen_nodes(node);

    for (unsigned i = 0; i < directory->node_count && i < NODES_MAX; i++) {
        uint64_t id = directory->nodes[i].raft_id;

        if (id == sample->status.id
                ? left_out_is(node->control)
                : left_out_seems(node->control, id, sample->status.generation)) {
            sample->left_out.ids[sample->left_out.count++] = id;
        }
        if ((stolen & FACTS_BIT(i)) != 0) {
            sample->stolen.ids[sample->stolen.count++] = id;
        }
    }
}

void sample_fill(const struct node *node, struct sample *sample)
{
    struct replica *replica = node->control != NULL ? control_replica(node->control) : NULL;
    const char *client;

    sample->taken_ms = clock_monotonic_ms();
    if (replica == NULL) {
        return;
    }
    sample->member = true;
    memcpy(sample->cluster, control_cluster(node->control), sizeof sample->cluster);
    sample->lost_revision = control_lost_revision(node->control);
    sample->backup_unix_s =
        last_backup_unix_s(control_keyring(node->control), control_store(node->control));
    replica_status(replica, &sample->status);
    replica_disk(replica, &sample->disk);
    view_enter();
    find_marked(node, sample);
    concerns_list(node, &sample->concerns);
    wrong_pins_list(view_directory(node->view), (struct wrong_pins_reader){0}, &sample->locked_pins,
                    &sample->last_tries);
    sample->copy = last_copy_facts(node);
    client_seen_gateways(node, &sample->gateways);
    sample->client_ends_unix_s = client_times_first_end(node, NULL, &client);
    sample->trail = trail_use_of(node);
    sample->master_key = master_key_facts(node);
    wear_list(node, &sample->worn);
    view_leave();
    for (unsigned i = 0; i < sample->status.peer_count; i++) {
        uint64_t id = sample->status.peers[i].id;

        sample->hears[i] = id == sample->status.id || replica_hears(replica, id);
        /* replica_hears_unlocked() is also false for a disk in trouble and another history. */
        sample->locked[i] = sample->hears[i] && !replica_hears_unlocked(replica, id) &&
                            !sample->status.peers[i].history_damaged &&
                            sample->status.peers[i].condition.disk_wait_ms == 0 &&
                            sample->status.peers[i].condition.disk.doubt == DISK_DOUBT_NONE;
    }
}
