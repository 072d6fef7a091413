/* Judges leaders by the disks and the network, and not by libraft's own counts. */
#include "tests/sim/majority.h"

#include "raft-glue/guard/members.h"
#include "tests/sim/disk.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"

unsigned majority_count_voters(const struct raft *raft)
{
    unsigned count = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        count += raft->configuration.servers[i].role == RAFT_VOTER;
    }
    return count;
}

static bool is_voter(const struct raft *raft, raft_id id)
{
    const struct raft_server *server = members_find(raft, id);

    return server != NULL && server->role == RAFT_VOTER;
}

typedef bool (*voter_test)(const struct node *leader, const struct node *voter);

static void expect_majority(const struct node *leader, voter_test test, const char *what)
{
    const struct raft *raft = &leader->process->raft;
    unsigned count = 0;

    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        count += is_voter(raft, id) && test(leader, node_of_id(id));
    }
    if (count <= majority_count_voters(raft) / 2) {
        world_violation("ROLES: n%llu leads term %llu, and only %u of %u voters %s", leader->id,
                        raft->current_term, count, majority_count_voters(raft), what);
    }
}

/* A server in a later term no longer shows its vote. */
static bool may_have_voted(const struct node *leader, const struct node *voter)
{
    const struct disk *disk = &voter->disk;

    return disk->term > leader->disk.term ||
           (disk->term == leader->disk.term && disk->vote == leader->id);
}

static bool has_committed(const struct node *leader, const struct node *voter)
{
    const struct raft *raft = &leader->process->raft;
    const struct disk *disk = &voter->disk;
    raft_index index = raft->commit_index;

    if (disk->snapshot != NULL && disk->snapshot->index >= index) {
        return true;
    }
    return index >= disk->first && index <= disk_last_index(disk) &&
           disk->log[index - disk->first].term == guard_log_term(raft, index);
}

/* libraft looks once in each time-out, at its next tick. */
static uint64_t contact_ms(const struct node *leader)
{
    const struct raft *raft = &leader->process->raft;

    return 2ull * (raft->election_timeout + raft->heartbeat_timeout);
}

static bool was_heard(const struct node *leader, const struct node *voter)
{
    return voter == leader ||
           world.now_ms <= leader->process->heard_ms[voter->id] + contact_ms(leader);
}

static void check_leader(struct node *node)
{
    struct node_process *process = node->process;
    const struct raft *raft = &process->raft;
    struct node_reign *reign = &process->reign;
    /* A disk that went back has forgotten its vote and entries, and a liar counts as it likes. */
    bool judged = world.scenario->old_disk == 0 && world.scenario->restores == 0 &&
                  node->id != world.scenario->witness;

    if (reign->term != raft->current_term) {
        *reign =
            (struct node_reign){.term = raft->current_term, .commit_index = raft->commit_index};
        if (judged) {
            expect_majority(node, may_have_voted, "can have voted for it");
        }
    }
    if (reign->commit_index != raft->commit_index && judged) {
        expect_majority(node, has_committed, "have what it commits");
    }
    reign->commit_index = raft->commit_index;
    if (reign->voter_count != majority_count_voters(raft) || node->thaw_ms >= world.now_ms) {
        reign->voter_count = majority_count_voters(raft);
        reign->settled_ms = world.now_ms;
    }
    /* The staleness of a standby relies on this. */
    if (world.now_ms > reign->settled_ms + contact_ms(node)) {
        expect_majority(node, was_heard, "were heard lately");
    }
    if (world.scenario->memory_kib_max != 0 && !world.healed &&
        process->arena.size / 1024 > world.scenario->memory_kib_max) {
        world_violation("MEMORY: libraft has %zu KiB at the leader n%llu",
                        process->arena.size / 1024, node->id);
    }
}

void majority_check_node(struct node *node)
{
    const struct raft *raft = &node->process->raft;

    if (world.scenario->standbys == 0 || !node->process->started ||
        (raft->state != RAFT_LEADER && raft->state != RAFT_CANDIDATE)) {
        return;
    }
    if (!is_voter(raft, node->id)) {
        world_violation("ROLES: n%llu is no voter, and is in state %d", node->id, raft->state);
    }
    if (raft->state == RAFT_LEADER) {
        check_leader(node);
    }
}

void majority_check_send(const struct node *node, const struct raft_message *message)
{
    if (world.scenario->standbys != 0 &&
        (message->type == RAFT_IO_REQUEST_VOTE || message->type == RAFT_IO_TIMEOUT_NOW) &&
        !is_voter(&node->process->raft, message->server_id)) {
        world_violation("ROLES: n%llu sends type %d to n%llu, which is no voter", node->id,
                        message->type, message->server_id);
    }
}
