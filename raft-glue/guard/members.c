/* The rules for membership changes. */
#include "raft-glue/guard/members.h"

#include <limits.h>

#include "raft-glue/guard/guard_private.h"

struct raft_server *members_find(const struct raft *raft, raft_id id)
{
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].id == id) {
            return &raft->configuration.servers[i];
        }
    }
    return NULL;
}

bool members_is_standby(const struct raft *raft, raft_id id)
{
    const struct raft_server *server = members_find(raft, id);

    return server != NULL && server->role == RAFT_STANDBY;
}

unsigned members_count_voters(const struct raft *raft)
{
    unsigned count = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        count += raft->configuration.servers[i].role == RAFT_VOTER;
    }
    return count;
}

bool members_match_index(const struct raft *raft, raft_id server, raft_index *ret_match)
{
    const struct raft_server *member = members_find(raft, server);

    if (raft->state != RAFT_LEADER || member == NULL) {
        return false;
    }
    /* The leader updates its own entry when its disk has the data. */
    *ret_match = raft->leader_state.progress[member - raft->configuration.servers].match_index;
    return true;
}

bool members_majority_has(const struct raft *raft, raft_index index)
{
    unsigned voter_count = 0, count = 0;

    for (unsigned i = 0; i < raft->configuration.n && raft->state == RAFT_LEADER; i++) {
        if (raft->configuration.servers[i].role == RAFT_VOTER) {
            voter_count++;
            count += raft->configuration.servers[i].id == raft->id
                         ? raft->last_stored >= index
                         : raft->leader_state.progress[i].match_index >= index;
        }
    }
    return count > voter_count / 2;
}

bool members_gets_snapshot(const struct raft *raft, raft_id server)
{
    const struct raft_progress *progress = guard_progress_of(raft, server);

    return progress != NULL && progress->state == PROGRESS_SNAPSHOT;
}

/* Returns true if this server was silent during the current election time-out. libraft clears
 * recent_recv at the beginning of each time-out, so the flag means nothing until the server had
 * time to answer. */
static bool is_silent(const struct raft *raft, unsigned i)
{
    raft_time elapsed_ms = raft->io->time(raft->io) - raft->election_timer_start;

    return !raft->leader_state.progress[i].recent_recv && elapsed_ms >= raft->election_timeout / 2;
}

/* The voters that take part in committing a change. */
struct voters {
    unsigned count;   /* in the membership after the change */
    unsigned current; /* of these, the ones that answer and have the current configuration */
    bool behind;      /* a voter answers but does not have it yet */
};

static void count_voter(const struct raft *raft, unsigned i, struct voters *voters)
{
    bool self = raft->configuration.servers[i].id == raft->id;
    raft_index stored = self ? raft->last_stored : raft->leader_state.progress[i].match_index;

    voters->count++;
    if (!self && is_silent(raft, i)) {
        return;
    }
    if (stored >= raft->configuration_index) {
        voters->current++;
    } else {
        voters->behind = true;
    }
}

QH_RESULT members_may_change(const struct raft *raft, raft_id target, bool removing)
{
    struct voters voters = {0};

    if (raft->state != RAFT_LEADER) {
        return QH_ENOTLEADER;
    }
    /* Suppose that a leader removes itself, and dies when only it has this entry. By its own
     * configuration, which is all that libraft looks at, it cannot be a candidate any more. Its log
     * is the longest, so it votes for nobody else. If there are two voters, or if the same happens
     * to a second leader after the first, there is never a leader again. */
    if (removing && target == raft->id) {
        return QH_EREFUSED;
    }
    if (raft->transfer != NULL || members_are_changing(raft) ||
        raft->commit_index < raft->configuration_index) {
        return QH_EBUSY;
    }
    /* Two changes at the same time can have majorities without a common member. After a restart,
     * libraft does not know that the last change in its log may be uncommitted. The change is
     * certainly committed when an entry of this leader's own term is. */
    if (guard_log_term(raft, raft->commit_index) != raft->current_term) {
        return QH_EBUSY;
    }
    /* libraft promotes a server at once if it has ever acknowledged the last entry. In a quiet
     * cluster this is also true of a dead standby, whose vote the majority may then need. */
    if (!removing && members_is_standby(raft, target) &&
        !guard_progress_of(raft, target)->recent_recv) {
        return QH_EBUSY;
    }
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];

        if (server->role == RAFT_VOTER && (server->id != target || !removing)) {
            count_voter(raft, i, &voters);
        }
    }
    /* A new server becomes a voter only when it has the log. It therefore counts as a voter and as
     * up to date, and cannot cost the majority. */
    return voters.behind || voters.current < voters.count / 2 + 1 ? QH_EBUSY : QH_OK;
}

/* libraft limits the duration of each round, however far the server has got in it. */
bool members_promote_until(struct raft *raft, raft_time end_ms)
{
    raft_time start_ms;

    if (raft->state != RAFT_LEADER || raft->leader_state.promotee_id == 0) {
        return false;
    }
    start_ms = raft->leader_state.round_start;
    end_ms = end_ms > start_ms ? end_ms - start_ms : 0;
    raft_set_max_catch_up_round_duration(raft, end_ms < UINT_MAX ? (unsigned)end_ms : UINT_MAX);
    return true;
}

bool members_was_sent_all(const struct raft *raft, raft_id server)
{
    const struct raft_progress *progress = guard_progress_of(raft, server);
    raft_index last = guard_log_last(raft);

    return progress != NULL &&
           (progress->match_index >= last ||
            (progress->state == PROGRESS_PIPELINE && progress->next_index > last));
}

bool members_are_changing(const struct raft *raft)
{
    return raft->state == RAFT_LEADER &&
           (raft->leader_state.change != NULL || raft->leader_state.promotee_id != 0 ||
            raft->configuration_uncommitted_index != 0);
}
