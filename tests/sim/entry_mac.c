/* Provides the MAC keys and the store digests of the simulated servers. */
#include "tests/sim/entry_mac.h"

#include <string.h>

#include "base/assert.h"
#include "base/secret.h"
#include "raft-glue/disk/pins.h"
#include "store/txn.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"

#define KEY_SIZE 32u
#define LOCKED_MS_MAX 3000u

static struct secret *key;

void entry_mac_setup(void)
{
    enum qh_err err = secret_setup();

    if (err == QH_OK) {
        err = secret_new(KEY_SIZE, &key);
    }
    QH_ASSERT(err == QH_OK);
}

static enum node_kind kind_of(raft_id id)
{
    return id == world.scenario->witness && !world.scenario->locked ? NODE_KIND_WITNESS
                                                                    : NODE_KIND_HSM;
}

void entry_mac_restored(struct node *node)
{
    struct node_process *process = node->process;
    struct store_view *view;
    enum qh_err err;

    if (process->guard.key == NULL) {
        return;
    }
    store_digest_begin(&process->store_digest, key, process->fsm.store);
    err = store_freeze(process->fsm.store, &view);
    QH_ASSERT(err == QH_OK);
    store_digest_complete(&process->store_digest, store_digest_count(key, view));
    store_view_release(view);
}

/* Each node learns at a different moment that all nodes support MACs. */
static void require_macs(struct node *node, void *data)
{
    uint64_t since = world.scenario->upgraded ? world.heal_ms / 2 + 700 * node->id : 0;

    if (world.now_ms < since) {
        world_after(since - world.now_ms, node, require_macs, data);
        return;
    }
    node->process->guard.macs_required = true;
    node->process->fsm.digested_only = kind_of(node->id) == NODE_KIND_WITNESS;
}

static void unlock(struct node *node, void *data)
{
    (void)data;
    guard_set_key(&node->process->guard, key);
    entry_mac_restored(node);
}

/* The stock library does not support MACs. */
void entry_mac_attach(struct node *node)
{
    struct node_process *process = node->process;

    if (world.rules != 0) {
        if (node->id != world.scenario->witness && world.scenario->locked) {
            world_after(world_between(1, LOCKED_MS_MAX), node, unlock, NULL);
        } else if (node->id != world.scenario->witness) {
            process->guard.key = key;
        }
        entry_mac_restored(node);
        require_macs(node, NULL);
    }
}

/* The network has no connections, so a server's proof holds while its process has the key. */
bool entry_mac_is_keyless(void *data, raft_id server)
{
    static const struct pins in_force = {.verifier = {1}, .count = 1}, none;
    const struct node *node = data;
    const struct node *peer = node_of_id(server);
    bool proved = peer == node || (peer->state == NODE_UP && peer->process->guard.key != NULL);

    return pins_is_keyless(world.scenario->locked && !world.by_kind ? &in_force : &none,
                           kind_of(server), proved);
}

bool entry_mac_digested(void *data, raft_index index, struct bytes snapshot)
{
    (void)data;
    return store_digest_holds(key, index, snapshot);
}

bool entry_mac_may_propose(void *data, uint64_t peer)
{
    const struct node *node = data;

    return !entry_mac_is_keyless(data, peer) || !guard_macs_due(&node->process->guard);
}

enum qh_err entry_mac_digest(void *data, struct buffer *ret_transaction)
{
    const struct node *node = data;

    if (!guard_macs_due(&node->process->guard)) {
        return QH_ENOTFOUND;
    }
    return store_digest_build(&node->process->store_digest,
                              raft_last_index((struct raft *)(uintptr_t)&node->process->raft) + 1,
                              ret_transaction);
}

bool entry_mac_is_digest(struct bytes transaction)
{
    static struct txn txn;

    return transaction.size == STORE_DIGEST_TRANSACTION_SIZE &&
           txn_decode(transaction, &txn) == QH_OK && txn.compare_count == 0 &&
           txn.write_count == 1 && txn.writes[0].key.size == 7 &&
           memcmp(txn.writes[0].key.base, "s/state", 7) == 0;
}

void entry_mac_applied(struct node *node)
{
    raft_index index = node->process->raft.last_applied + 1;

    if (!store_digest_agrees(&node->process->store_digest, index)) {
        world_violation("DIGEST: n%llu: its store differs from the leader's digest at index %llu",
                        node->id, index);
    }
}
