/* Keeps old copies of disks, and the counters that detect a rollback to a copy. */
#include "tests/sim/olddisk.h"

#include <stdlib.h>
#include <string.h>

#include "tests/sim/disk.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"

#define COPY_EVERY_MS 3000u

static struct disk copies[SCENARIO_NODES_MAX + 1]; /* by id; term 0: none */
static bool done;

static struct disk_entry *copy_log(const struct disk *disk)
{
    struct disk_entry *log = world_alloc(disk->count * sizeof *log);

    for (size_t i = 0; i < disk->count; i++) {
        log[i] = disk->log[i];
        log[i].base = world_copy(disk->log[i].base, disk->log[i].size);
    }
    return log;
}

/* Copy the durable state. Older copies are never freed, because a run is short. */
static struct disk copy_disk(const struct disk *disk)
{
    struct disk copy = {.term = disk->term,
                        .vote = disk->vote,
                        .first = disk->first,
                        .log = copy_log(disk),
                        .count = disk->count,
                        .room = disk->count,
                        .note = disk->synced_note,
                        .synced_note = disk->synced_note,
                        .member = disk->member,
                        .doubt = disk->doubt,
                        .shifted = disk->shifted};

    memcpy(copy.suspects, disk->suspects, sizeof copy.suspects);
    if (disk->snapshot != NULL) {
        copy.snapshot = world_copy(disk->snapshot, sizeof *disk->snapshot);
        copy.snapshot->base = world_copy(disk->snapshot->base, disk->snapshot->size);
    }
    return copy;
}

static void take_copy(struct node *nobody, void *data)
{
    struct node *node = node_of_id(world_between(1, world.scenario->nodes));

    (void)nobody;
    (void)data;
    world_after(world_between(1, COPY_EVERY_MS), NULL, take_copy, NULL);
    if (node->disk.member && !world.healed) {
        copies[node->id] = copy_disk(&node->disk);
    }
}

void olddisk_setup(void)
{
    if (world.scenario->old_disk > 0 || world.scenario->restores > 0) {
        world_after(COPY_EVERY_MS, NULL, take_copy, NULL);
    }
}

/* The counters record how far the log was applied a second ago. The victim must therefore be a
 * server that has nothing newer. */
struct node *olddisk_victim(void)
{
    struct node *node = node_of_id(world_between(1, world.scenario->nodes));
    const struct raft *raft;

    if (done || node->state != NODE_UP || !node->process->started || copies[node->id].term == 0) {
        return NULL;
    }
    raft = &node->process->raft;
    if (raft->last_applied != raft->last_stored || node->process->guard.writes_inflight > 0) {
        return NULL;
    }
    done = true;
    node->counters.index = raft->last_applied;
    return node;
}

bool olddisk_has_copy(const struct node *node)
{
    return copies[node->id].term != 0;
}

void olddisk_replace(struct node *node)
{
    node->disk = copy_disk(&copies[node->id]);
}

void olddisk_voted(void *data, raft_term term, raft_id vote)
{
    struct node *node = data;

    if (term == node->disk.term && vote == node->disk.vote) { /* A spool may still hold them. */
        node->counters.term = term;
        node->counters.vote = vote;
    }
}

bool olddisk_is_old(struct node *node)
{
    const struct counters found = {
        .term = node->disk.term, .vote = node->disk.vote, .index = disk_last_index(&node->disk)};
    const char *lack = counters_compare(&node->counters, &found);

    if (lack != NULL) {
        world_trace("n%llu: %s", node->id, lack);
    }
    return lack != NULL && !world.old_disks_start;
}
