/* Decides whether the disk has stalled, and whether the node withdraws. */
#include "raft-glue/log/disk_watch.h"

#include "base/number.h"

void disk_watch_init(struct disk_watch *watch, struct guard *guard, struct disk_watch_ops ops)
{
    *watch = (struct disk_watch){.guard = guard, .ops = ops};
}

/* ---- the disk ---- */

static uint64_t follow_wait(struct disk_watch_wait *wait, uint64_t write, uint64_t step_ms)
{
    wait->ms = write != 0 && write == wait->write ? wait->ms + step_ms : 0;
    wait->write = write;
    return wait->ms;
}

static uint64_t longest_wait(struct disk_watch *watch, const struct disk_watch_writes *writes,
                             uint64_t step_ms)
{
    uint64_t wait_ms = follow_wait(&watch->log, guard_oldest_write(watch->guard), step_ms);

    for (unsigned i = 0; i < DISK_WATCH_QUEUES; i++) {
        wait_ms = number_max(wait_ms, follow_wait(&watch->queues[i], writes->oldest[i], step_ms));
    }
    return number_max(wait_ms, writes->other_ms);
}

static void judge_disk(struct disk_watch *watch, uint64_t wait_ms, uint64_t step_ms)
{
    uint64_t unwritten_size = watch->guard->bytes_inflight + watch->guard->install_size;
    bool overtaken =
        watch->guard->raft->state == RAFT_LEADER && watch->ahead_ms >= DISK_WATCH_AHEAD_MS;
    uint64_t limit_ms = overtaken ? DISK_WATCH_AHEAD_MS : DISK_WATCH_LIMIT_MS;

    if (watch->stall_ms == 0 && wait_ms < limit_ms + unwritten_size / DISK_WATCH_BYTES_PER_MS) {
        return;
    }
    watch->calm_ms = wait_ms < DISK_WATCH_LIMIT_MS / 2 ? watch->calm_ms + step_ms : 0;
    if (watch->calm_ms >= DISK_WATCH_CALM_MS) {
        watch->stall_ms = 0;
        watch->stalled_ms = 0;
        return;
    }
    watch->stalled_ms += step_ms;
    watch->stall_ms =
        (uint32_t)number_max(watch->stall_ms, wait_ms < UINT32_MAX ? wait_ms : UINT32_MAX);
}

/* ---- the other voters ---- */

static bool is_sound_voter(const struct disk_watch *watch, const struct raft_server *server)
{
    if (server->role != RAFT_VOTER) {
        return false;
    }
    return server->id == watch->guard->raft->id ? watch->stall_ms == 0 && !watch->failed
                                                : watch->ops.is_sound(watch->ops.data, server);
}

static bool is_majority(const struct raft *raft, unsigned count)
{
    unsigned voter_count = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        voter_count += raft->configuration.servers[i].role == RAFT_VOTER;
    }
    return count > voter_count / 2;
}

bool disk_watch_can_spare(const struct disk_watch *watch, raft_id server)
{
    const struct raft *raft = watch->guard->raft;
    unsigned count = 0;
    bool may_lead = false;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *other = &raft->configuration.servers[i];

        if (other->id != server && is_sound_voter(watch, other)) {
            count++;
            may_lead = may_lead || !watch->ops.must_not_lead(watch->ops.data, other);
        }
    }
    return may_lead && is_majority(raft, count);
}

static bool has_stored(const struct raft *raft, const struct raft_server *server, raft_index index)
{
    raft_index match;

    return members_match_index(raft, server->id, &match) && match >= index;
}

static bool majority_is_ahead(const struct guard *guard)
{
    const struct raft *raft = guard->raft;

    return raft->state == RAFT_LEADER ? members_majority_has(raft, raft->last_stored + 1)
                                      : guard->leader_commit > raft->last_stored;
}

/* The heir must also have the entries that this leader has sent but not stored. */
static raft_id find_heir(const struct disk_watch *watch)
{
    struct raft *raft = watch->guard->raft;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];

        if (is_sound_voter(watch, server) && !watch->ops.must_not_lead(watch->ops.data, server) &&
            has_stored(raft, server, raft_last_index(raft))) {
            return server->id;
        }
    }
    return 0;
}

static void follow_others(struct disk_watch *watch, uint64_t step_ms)
{
    const struct guard *guard = watch->guard;
    bool led = guard->role.leader != 0 || guard->leader_messages != watch->leader_messages;

    watch->leader_messages = guard->leader_messages;
    watch->leaderless_ms = led ? 0 : watch->leaderless_ms + step_ms;
    watch->ahead_ms = majority_is_ahead(guard) ? watch->ahead_ms + step_ms : 0;
}

/* ---- the decision ---- */

/* Returns true if this disk is known to be worse than those of the others. A disk that is just
 * recovering is not, because the others may only have recovered a moment earlier. */
static bool is_worse(const struct disk_watch *watch)
{
    return watch->calm_ms == 0 &&
           (watch->ahead_ms >= DISK_WATCH_AHEAD_MS || watch->stalled_ms >= DISK_WATCH_REPORTED_MS);
}

/* Without a leader the node does not wait for evidence, because it might be elected. */
static void withdraw(struct disk_watch *watch)
{
    struct guard *guard = watch->guard;
    bool leading = guard->raft->state == RAFT_LEADER;
    raft_id heir = leading ? find_heir(watch) : 0;

    if ((guard->role.leader == 0 || is_worse(watch)) && (!leading || heir != 0)) {
        (void)guard_withdraw(guard, heir); /* or at the next tick */
    }
}

/* The writes that wait meanwhile are no stall. */
static void stay_away(struct disk_watch *watch)
{
    struct guard *guard = watch->guard;
    bool leading = guard->raft->state == RAFT_LEADER;

    *watch = (struct disk_watch){.guard = guard, .ops = watch->ops, .failed = true};
    if (!guard->withdrawn && !(leading && guard_is_lone_voter(guard->raft))) {
        (void)guard_withdraw(guard, leading ? find_heir(watch) : 0); /* or at the next tick */
    }
}

void disk_watch_tick(struct disk_watch *watch, const struct disk_watch_writes *writes,
                     uint64_t now_ms)
{
    struct guard *guard = watch->guard;
    uint64_t step_ms = watch->ticked_ms != 0 ? now_ms - watch->ticked_ms : 0;
    bool spare;

    if (writes->failed) {
        stay_away(watch);
        return;
    }
    watch->failed = false;
    step_ms = step_ms < DISK_WATCH_STEP_MS_MAX ? step_ms : DISK_WATCH_STEP_MS_MAX;
    watch->ticked_ms = now_ms;
    follow_others(watch, step_ms);
    judge_disk(watch, longest_wait(watch, writes, step_ms), step_ms);
    spare = watch->stall_ms != 0 && watch->leaderless_ms < DISK_WATCH_LEADERLESS_MS &&
            disk_watch_can_spare(watch, guard->raft->id);
    if (spare && !guard->withdrawn) {
        withdraw(watch);
    } else if (!spare && guard->withdrawn) {
        guard_return(guard);
    }
}
