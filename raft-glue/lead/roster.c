/* Translates reports and records into the facts about a member. */
#include "raft-glue/lead/roster.h"

#include "raft-glue/guard/doubt.h"
#include "raft-glue/guard/members.h"

/* ---- one member ---- */

/* Returns NULL unless this node follows a leader, and hears its reports. */
static const struct replica_condition *leader_says(const struct lead_roster *roster)
{
    raft_id leader = roster->guard->role.leader;
    struct lead_peer peer = {0};

    if (leader != 0 && leader != roster->guard->raft->id) {
        peer = roster->peer(roster->data, leader);
    }
    return peer.heard && peer.says != NULL ? &peer.says->condition : NULL;
}

static bool is_late(const struct lead_roster *roster, raft_id id)
{
    const struct replica_condition *says = leader_says(roster);

    return says != NULL ? condition_has_fault(&says->faults, id, PEER_FAULT_LATE)
                        : progress_is_late(roster->progress, id);
}

static void read_record(const struct lead_roster *roster, struct lead_member *member)
{
    const struct raft *raft = roster->guard->raft;
    const struct raft_server *server = members_find(raft, member->id);
    bool votes = roster->record_count == 0;

    for (unsigned i = 0; i < roster->record_count; i++) {
        const struct lead_record *record = &roster->records[i];

        if (record->id == member->id) {
            member->region = record->region;
            member->drained = record->drained;
            votes = record->votes;
        }
    }
    member->leaving = (!votes && server != NULL && server->role == RAFT_VOTER) ||
                      (member->id == raft->id && roster->stopping);
}

/* A member applies nothing on the word of a leader that appends nothing (R21), so it would catch up
 * for ever. With that leader's whole log, it has all that it can get. */
static bool has_all_of_stand_in(const struct guard *guard, raft_id id)
{
    raft_index match;

    return !guard_may_append(guard) && members_match_index(guard->raft, id, &match) &&
           match >= guard_log_last(guard->raft);
}

/* A locked node cannot prove that its records differ, but would hand the leadership back at once.
 * Older builds do not report how little space they have, and might do the same. */
static void read_report(const struct lead_roster *roster, const struct report *says,
                        struct lead_member *member)
{
    const struct replica_condition *condition = &says->condition;

    member->locked = says->locked && guard_macs_due(roster->guard);
    member->outlier = member->outlier || (says->locked && says->history_damaged);
    member->doubtful = member->doubtful || condition->disk.doubt != DISK_DOUBT_NONE;
    member->refuses = says->history_damaged && !says->still_votes;
    member->stalled = condition->disk_wait_ms != 0;
    member->unwritable = condition->disk.fault != DISK_FAULT_NONE;
    member->space = says->space_few && condition->disk.space == DISK_SPACE_ENOUGH
                        ? DISK_SPACE_SHORT
                        : condition->disk.space;
    member->held_back = condition->held_back;
    member->catching_up = condition->catching_up && !has_all_of_stand_in(roster->guard, member->id);
    member->ended = says->ended;
    member->stuck =
        condition_has_fault(&condition->faults, roster->guard->raft->id, PEER_FAULT_STUCK);
}

static void read_links(const struct lead_roster *roster, struct condition_members unheard,
                       struct lead_member *member)
{
    const struct raft *raft = roster->guard->raft;
    unsigned voter_count = 0, heard_count = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_id id = raft->configuration.servers[i].id;

        if (raft->configuration.servers[i].role != RAFT_VOTER) {
            continue;
        }
        voter_count++;
        if (!condition_has_member(&unheard, id)) {
            heard_count++;
        } else if (roster->peer(roster->data, id).heard) {
            member->cut = true;
        }
    }
    member->isolated = heard_count <= voter_count / 2;
}

struct lead_member lead_roster_member(const struct lead_roster *roster, raft_id id)
{
    const struct raft *raft = roster->guard->raft;
    bool late = is_late(roster, id);
    struct lead_peer peer = roster->peer(roster->data, id);
    struct lead_member member = {.id = id,
                                 .leads = id == raft->id && raft->state == RAFT_LEADER,
                                 .witness = peer.witness,
                                 .outlier = peer.outlier,
                                 .doubtful = guard_is_doubtful(roster->guard, id),
                                 .connected = peer.connected,
                                 .heard = peer.heard,
                                 .late = late};

    read_record(roster, &member);
    if (peer.says != NULL) {
        read_report(roster, peer.says, &member);
    }
    if (peer.says != NULL && peer.says->condition.unheard.count > 0) {
        read_links(roster, peer.says->condition.unheard, &member);
    }
    return member;
}

/* ---- progress ---- */

/* In an idle cluster, only the member's own trial writes show that it would be late. */
static bool would_be_late(const struct lead_roster *roster, raft_id id)
{
    const struct report *says =
        id != roster->guard->raft->id ? roster->peer(roster->data, id).says : NULL;

    return (says != NULL && says->condition.disk_wait_ms >= PEER_FAULT_LATE_MS) ||
           is_late(roster, id);
}

static bool lacks_majority(const struct lead_roster *roster,
                           bool (*counts)(const struct lead_roster *roster, raft_id id))
{
    const struct raft *raft = roster->guard->raft;
    unsigned voters = 0, late = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].role == RAFT_VOTER) {
            voters++;
            late += counts(roster, raft->configuration.servers[i].id);
        }
    }
    /* A node that catches up passes through old memberships. */
    return late > 0 && voters - late <= voters / 2 &&
           !lead_roster_member(roster, raft->id).catching_up;
}

bool lead_roster_leader_works(const struct lead_roster *roster)
{
    return roster->guard->role.leader != 0 && !progress_is_stuck(roster->progress) &&
           !lacks_majority(roster, is_late);
}

bool lead_roster_makes_progress(const struct lead_roster *roster, raft_id id)
{
    struct lead_member member = lead_roster_member(roster, id);
    const struct replica_condition *leader;

    if (!lead_roster_leader_works(roster) || !lead_stores(&member) || member.catching_up ||
        would_be_late(roster, roster->guard->role.leader) ||
        lacks_majority(roster, would_be_late)) {
        return false;
    }
    leader = leader_says(roster);
    return leader == NULL || !condition_has_member(&leader->unheard, id);
}

uint32_t lead_roster_faults(const struct lead_roster *roster, raft_id peer)
{
    if (peer == roster->guard->role.leader) {
        return progress_is_stuck(roster->progress) ? PEER_FAULT_BIT(PEER_FAULT_STUCK) : 0;
    }
    return progress_is_late(roster->progress, peer) ? PEER_FAULT_BIT(PEER_FAULT_LATE) : 0;
}
