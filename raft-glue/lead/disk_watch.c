/* Follows the unfinished writes, and compares this node with the others. */
#include "raft-glue/lead/disk_watch.h"

#include "base/number.h"
#include "raft-glue/guard/members.h"

void disk_watch_init(struct disk_watch *watch, const struct guard *guard)
{
    *watch = (struct disk_watch){.guard = guard};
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

static bool majority_is_ahead(const struct guard *guard)
{
    const struct raft *raft = guard->raft;

    return raft->state == RAFT_LEADER ? members_majority_has(raft, raft->last_stored + 1)
                                      : guard->leader_commit > raft->last_stored;
}

static void follow_others(struct disk_watch *watch, uint64_t step_ms)
{
    const struct guard *guard = watch->guard;
    bool led = guard->role.leader != 0 || guard->leader_messages != watch->leader_messages;

    watch->leader_messages = guard->leader_messages;
    watch->leaderless_ms = led ? 0 : watch->leaderless_ms + step_ms;
    watch->ahead_ms = majority_is_ahead(guard) ? watch->ahead_ms + step_ms : 0;
}

/* A disk that is just recovering is not worse, because the others may only have recovered a moment
 * earlier. */
bool disk_watch_is_worse(const struct disk_watch *watch)
{
    return watch->calm_ms == 0 &&
           (watch->ahead_ms >= DISK_WATCH_AHEAD_MS || watch->stalled_ms >= DISK_WATCH_REPORTED_MS);
}

/* The writes that wait while the node cannot write are no stall. */
void disk_watch_tick(struct disk_watch *watch, const struct disk_watch_writes *writes,
                     uint64_t now_ms)
{
    uint64_t step_ms = watch->ticked_ms != 0 ? now_ms - watch->ticked_ms : 0;

    if (writes->failed) {
        *watch = (struct disk_watch){.guard = watch->guard, .failed = true};
        return;
    }
    watch->failed = false;
    step_ms = number_min(step_ms, DISK_WATCH_STEP_MS_MAX);
    watch->ticked_ms = now_ms;
    follow_others(watch, step_ms);
    judge_disk(watch, longest_wait(watch, writes, step_ms), step_ms);
}
