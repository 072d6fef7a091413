/* Measures how long entries and proposals wait. */
#include "raft-glue/log/progress.h"

#include <string.h>

#include "base/distance.h"
#include "base/number.h"
#include "base/peer_fault.h"
#include "raft-glue/guard/members.h"

void progress_init(struct progress *progress, const struct guard *guard)
{
    *progress = (struct progress){.guard = guard, .limit_ms = PEER_FAULT_LATE_MS};
}

static void follow(const struct progress *progress, struct progress_wait *wait, bool due,
                   uint64_t value)
{
    wait->ms = due && value == wait->value ? wait->ms + progress->step_ms : 0;
    wait->value = value;
}

/* A standby may not get an entry before it is committed (R25). */
static bool lacks_entries(const struct raft *raft, const struct raft_server *server)
{
    raft_index match;

    return members_match_index(raft, server->id, &match) &&
           match < (server->role == RAFT_VOTER ? guard_log_last(raft) : raft->commit_index);
}

static void follow_members(struct progress *progress)
{
    const struct guard *guard = progress->guard;
    const struct raft *raft = guard->raft;

    for (unsigned i = 0; i < raft->configuration.n && i < NODES_MAX; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        struct progress_member *member = &progress->members[i];

        if (member->id != server->id) {
            *member = (struct progress_member){.id = server->id};
        }
        if (server->id != raft->id) {
            follow(progress, &member->entries, lacks_entries(raft, server),
                   guard_moved_ms(guard, server->id));
            follow(progress, &member->answer, true, guard_answered_ms(guard, server->id));
        }
    }
}

void progress_tick(struct progress *progress, const struct progress_sample *sample)
{
    const struct raft *raft = progress->guard->raft;
    bool same_term = progress->term == raft->current_term;
    bool forwarding = sample->proposing && same_term && raft->state == RAFT_FOLLOWER &&
                      progress->guard->role.leader != 0;

    progress->step_ms = number_min(sample->now_ms - progress->ticked_ms, PROGRESS_STEP_MS_MAX);
    progress->ticked_ms = sample->now_ms;
    progress->term = raft->current_term;
    progress->limit_ms =
        distance_limit_ms(PEER_FAULT_LATE_MS, PROGRESS_ROUND_TRIPS, sample->round_trip_ms);
    follow(progress, &progress->commit, raft->commit_index < guard_log_last(raft),
           raft->commit_index);
    follow(progress, &progress->backlog, raft->commit_index < progress->backlog.value,
           same_term && raft->commit_index < progress->backlog.value ? progress->backlog.value
                                                                     : guard_log_last(raft));
    follow(progress, &progress->proposals, forwarding, sample->answered);
    follow(progress, &progress->log, forwarding, raft->commit_index);
    if (!same_term) {
        memset(progress->members, 0, sizeof progress->members);
    }
    if (raft->state == RAFT_LEADER) {
        follow_members(progress);
    }
}

static uint64_t still_waits_ms(const struct progress_wait *wait, uint64_t value)
{
    return value == wait->value ? wait->ms : 0;
}

uint64_t progress_waited_ms(const struct progress *progress, raft_id server)
{
    const struct guard *guard = progress->guard;
    const struct raft *raft = guard->raft;

    if (raft->state != RAFT_LEADER || raft->current_term != progress->term) {
        return 0;
    }
    for (unsigned i = 0; i < NODES_MAX; i++) {
        const struct progress_member *member = &progress->members[i];

        if (member->id == server) {
            return number_max(member->entries.ms, member->answer.ms);
        }
    }
    return 0;
}

/* If the entries have already waited under earlier leaders, an election gives no new time. */
bool progress_is_late(const struct progress *progress, raft_id server)
{
    const struct raft *raft = progress->guard->raft;
    raft_index match;

    return progress_waited_ms(progress, server) >= progress->limit_ms ||
           (server != raft->id && progress_is_stuck(progress) &&
            !members_is_standby(raft, server) && members_match_index(raft, server, &match) &&
            match < guard_log_last(raft));
}

/* A leader that may not append cannot commit older entries either, and is not expected to. */
bool progress_is_stuck(const struct progress *progress)
{
    const struct raft *raft = progress->guard->raft;

    if (raft->state == RAFT_LEADER) {
        return still_waits_ms(&progress->commit, raft->commit_index) >= progress->limit_ms &&
               guard_may_append(progress->guard);
    }
    return still_waits_ms(&progress->log, raft->commit_index) >= progress->limit_ms ||
           progress->proposals.ms >= (uint64_t)PROGRESS_QUEUE_LIMITS * progress->limit_ms;
}

bool progress_has_backlog(const struct progress *progress)
{
    return progress->backlog.ms >= progress->limit_ms / 2;
}
