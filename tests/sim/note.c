/* Keeps the note of how far a server has applied its log. */
#include "tests/sim/note.h"

#include "raft-glue/disk/applied_index.h"
#include "tests/sim/world.h"

static void end_sync(struct node *node, void *data)
{
    (void)data;
    node->disk.synced_note = node->disk.syncing_note;
    node->process->note_syncs = false;
}

static void begin_sync(struct node *node, void *data)
{
    node->disk.syncing_note = node->disk.note;
    world_after(world.scenario->disk_max_ms, node, end_sync, data);
}

void note_write(void *data, raft_index index, raft_term term)
{
    struct node *node = data;

    if (index > node->process->raft.last_stored && world.rules == GUARD_RULES_ALL) {
        world_violation("NOTE: n%llu: applied %llu, stored %llu", node->id, index,
                        node->process->raft.last_stored);
    }
    node->disk.note =
        (struct disk_note){.index = index, .term = term, .position = node->process->position};
    if (!node->process->note_syncs) {
        node->process->note_syncs = true;
        world_after(APPLIED_INDEX_SYNC_MS, node, begin_sync, NULL);
    }
}

void note_crash(struct node *node)
{
    if (node->life % 2 == 0) {
        node->disk.note = node->disk.synced_note;
    }
    node->disk.synced_note = node->disk.note;
}

void note_apply(struct node *node)
{
    const struct disk_note *note = &node->disk.note;
    struct node_process *process = node->process;

    if (note->index == 0) {
        return;
    }
    if (!guard_apply_committed(&process->guard, note->index, note->term)) {
        world_violation("NOTE: n%llu: had applied %llu of term %llu, and its log is another one",
                        node->id, note->index, note->term);
    }
    if (process->position < note->position) {
        world_violation("NOTE: n%llu: had applied %llu transactions, and has %llu after a restart",
                        node->id, (unsigned long long)note->position,
                        (unsigned long long)process->position);
    }
}
