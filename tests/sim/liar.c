/* Forges the messages of a malicious witness. */
#include "tests/sim/liar.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "raft-glue/entry/entry.h"
#include "store/store.h"
#include "store/txn.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"

#define LIE_CHANCE 0.3 /* per message that has something to forge */
#define ENTRIES_MAX 4096u

bool liar_speaks(const struct node *node)
{
    return world.scenario->lies && !world.healed && node->id == world.scenario->witness;
}

struct buffer liar_transaction(void)
{
    static const uint8_t value[] = {'l', 'i', 'e'};
    uint8_t id[ONCE_ID_SIZE] = {0};
    struct txn_builder builder;
    struct buffer transaction;
    uint64_t number = world_random();
    enum qh_err err;

    memcpy(id, &number, sizeof number);
    txn_build_once(&builder, id, 1, (struct bytes){value, sizeof value});
    txn_build_put(&builder, (struct bytes){(const uint8_t *)"forged", 6},
                  (struct bytes){value, sizeof value}, 0);
    err = txn_build_end(&builder, &transaction);
    QH_ASSERT(err == QH_OK);
    return transaction;
}

/* The forged entry has the MAC of the entry that it replaces, or no MAC. */
static void forge_command(struct raft_entry *entry)
{
    struct buffer transaction = liar_transaction();
    size_t size = entry_size(1, transaction.size);
    uint8_t *base = world_alloc(size + ENTRY_MAC_SIZE);
    bool has_mac = entry->buf.len > ENTRY_MAC_SIZE && world_chance(0.5);

    entry_encode(&(struct bytes){transaction.base, transaction.size}, 1, base, size);
    buffer_free(&transaction);
    if (has_mac) {
        entry_expect_mac(base, size);
        memcpy(base + size, (uint8_t *)entry->buf.base + entry->buf.len - ENTRY_MAC_SIZE,
               ENTRY_MAC_SIZE);
        size += ENTRY_MAC_SIZE;
    }
    entry->type = RAFT_COMMAND;
    entry->buf = (struct raft_buffer){.base = base, .len = size};
}

/* Replace the entry with an empty barrier. */
static void forge_barrier(struct raft_entry *entry)
{
    entry->type = RAFT_BARRIER;
    entry->buf = (struct raft_buffer){.base = world_alloc(8), .len = 8};
}

/* Replace the entry with an old membership. */
static void forge_change(const struct node *node, struct raft_entry *entry)
{
    const struct raft *raft = &node->process->raft;

    for (raft_index i = raft->log.offset + 1; i <= raft->last_stored; i++) {
        const struct raft_entry *old = guard_log_entry(raft, i);

        if (old != NULL && old->type == RAFT_CHANGE) {
            entry->type = RAFT_CHANGE;
            entry->buf = old->buf;
            return;
        }
    }
}

static void forge_entries(const struct node *node, struct raft_append_entries *args)
{
    static struct raft_entry entries[ENTRIES_MAX];
    unsigned i;

    if (world_chance(0.5)) {
        args->leader_commit = args->prev_log_index + args->n_entries;
    }
    if (args->n_entries == 0 || args->n_entries > ENTRIES_MAX) {
        return;
    }
    memcpy(entries, args->entries, args->n_entries * sizeof *entries);
    args->entries = entries;
    i = (unsigned)world_between(0, args->n_entries - 1);
    switch (world_between(0, 4)) {
    case 0:
        forge_command(&entries[i]);
        break;
    case 1:
        forge_barrier(&entries[i]);
        break;
    case 2:
        forge_change(node, &entries[i]);
        break;
    case 3: /* drop an entry */
        memmove(entries + i, entries + i + 1, (args->n_entries - i - 1) * sizeof *entries);
        args->n_entries--;
        break;
    default: /* repeat an entry */
        if (i > 0) {
            entries[i] = entries[i - 1];
        }
        break;
    }
}

/* Forge a well-formed snapshot with different contents. */
static void forge_snapshot(struct raft_install_snapshot *args)
{
    struct bytes data = {args->data.base, args->data.len};
    struct buffer transaction = liar_transaction();
    struct store_snapshot snapshot;
    struct store_view *view = NULL;
    struct store *store;
    uint8_t *cursor;

    if (store_snapshot_decode(data, &store) != QH_OK) {
        world_violation("SNAPSHOT: the witness sends one that cannot be read");
    }
    (void)store_apply(store, buffer_bytes(transaction));
    buffer_free(&transaction);
    if (store_freeze(store, &view) != QH_OK || store_snapshot_encode(view, &snapshot) != QH_OK) {
        world_violation("SIMULATOR: no memory");
    }
    args->data = (struct raft_buffer){.base = world_alloc(snapshot.size), .len = snapshot.size};
    cursor = args->data.base;
    for (unsigned i = 0; i < snapshot.piece_count; i++) {
        memcpy(cursor, snapshot.pieces[i].base, snapshot.pieces[i].size);
        cursor += snapshot.pieces[i].size;
    }
    store_snapshot_close(&snapshot);
    store_view_release(view);
    store_free(store);
}

const struct raft_message *liar_forge(const struct node *node, const struct raft_message *message)
{
    static struct raft_message forged;

    if (!world_chance(LIE_CHANCE)) {
        return message;
    }
    forged = *message;
    if (message->type == RAFT_IO_APPEND_ENTRIES) {
        forge_entries(node, &forged.append_entries);
    } else if (message->type == RAFT_IO_INSTALL_SNAPSHOT) {
        forge_snapshot(&forged.install_snapshot);
    } else {
        return message;
    }
    world.result->lies++;
    return &forged;
}
