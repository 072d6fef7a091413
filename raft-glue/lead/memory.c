/* Follows the voters and the leader, and counts the faults that have moved the leadership. */
#include "raft-glue/lead/memory.h"

#include <stddef.h>
#include <string.h>

uint64_t lead_memory_back_off_ms(const struct lead_memory *memory)
{
    return (uint64_t)LEAD_BACK_OFF_MS_MIN << memory->doublings;
}

void lead_memory_lengthen(struct lead_memory *memory, uint64_t now_ms)
{
    if (now_ms - memory->calm_ms >= LEAD_BACK_OFF_MS_MAX) {
        memory->doublings = 0;
    } else if (lead_memory_back_off_ms(memory) < LEAD_BACK_OFF_MS_MAX) {
        memory->doublings++;
    }
    memory->calm_ms = now_ms;
}

void lead_memory_hold_back(struct lead_memory *memory, uint64_t now_ms)
{
    memory->held_back_ms = now_ms + lead_memory_back_off_ms(memory);
}

static void abstain(const struct lead_call *call)
{
    call->memory->abstain_ms =
        call->now_ms + (uint64_t)LEAD_RESIGN_TIMEOUTS * call->limits.election_ms;
}

void lead_memory_resign(const struct lead_call *call)
{
    lead_memory_lengthen(call->memory, call->now_ms);
    lead_memory_hold_back(call->memory, call->now_ms);
    call->memory->resigned = true;
    call->memory->leader_ms = call->now_ms;
    abstain(call);
}

static struct lead_past *find_past(struct lead_memory *memory, uint64_t id)
{
    for (unsigned i = 0; i < memory->voter_count; i++) {
        if (memory->voters[i].id == id) {
            return &memory->voters[i];
        }
    }
    return NULL;
}

void lead_memory_lose(const struct lead_call *call, uint64_t id)
{
    struct lead_past *past = find_past(call->memory, id);

    call->memory->orphaned = true;
    if (past != NULL) {
        past->failed_ms = call->now_ms;
    }
}

static void follow_voters(const struct lead_view *view, struct lead_memory *memory)
{
    struct lead_past voters[NODES_MAX];

    for (unsigned i = 0; i < view->voter_count; i++) {
        uint64_t id = view->voters[i].member.id;
        const struct lead_past *past = find_past(memory, id);

        voters[i] = past != NULL ? *past : (struct lead_past){.id = id, .behind_ms = UINT64_MAX};
    }
    memcpy(memory->voters, voters, view->voter_count * sizeof voters[0]);
    memory->voter_count = view->voter_count;
}

/* Each attempt stops the changes for up to an election time-out, so attempts become rarer. */
static void follow_heir(const struct lead_call *call)
{
    const struct lead_view *view = call->view;
    struct lead_memory *memory = call->memory;
    struct lead_past *past = find_past(memory, memory->heir);

    if (view->leader == 0 || (view->leader == view->id && view->handing_over)) {
        return;
    }
    if (past != NULL && view->leader != memory->heir) {
        lead_memory_lengthen(memory, call->now_ms);
        past->failed_ms = call->now_ms;
        past->retry_ms = call->now_ms + ((uint64_t)call->limits.election_ms << memory->doublings);
    }
    memory->heir = 0;
}

/* A node counts its own faults when it acts on them. */
static bool was_forced(const struct lead_call *call)
{
    const struct lead_voter *former = lead_find(call->view, call->memory->leader);

    return call->memory->orphaned || (former != NULL && former != call->self &&
                                      (former->member.held_back || former->member.stalled));
}

static void follow_leader(const struct lead_call *call)
{
    const struct lead_voter *leader = lead_find(call->view, call->view->leader);
    struct lead_memory *memory = call->memory;
    unsigned region;

    if (leader == NULL) {
        return;
    }
    region = leader->member.region;
    if (leader->member.id == memory->leader && region != memory->region) {
        memory->doublings = 0; /* The earlier faults were those of another region. */
    } else if (memory->leader != 0 && region > memory->region && was_forced(call)) {
        lead_memory_lengthen(memory, call->now_ms);
    }
    if (memory->leader == 0 || region != memory->region) {
        memory->calm_ms = call->now_ms;
    }
    if (leader->member.id != memory->leader) {
        memory->leader_ms = call->now_ms;
    }
    memory->leader = leader->member.id;
    memory->region = region;
    memory->orphaned = false;
}

/* The next leader may be behind the same bad path, and resign too. The two would then take turns
 * with the longest logs, so a node also abstains from the election after that. */
static void follow_resignation(const struct lead_call *call)
{
    struct lead_memory *memory = call->memory;

    if (memory->resigned && call->view->leader != 0) {
        memory->resigned = call->now_ms < memory->leader_ms + LEAD_BACK_OFF_MS_MIN;
        abstain(call);
    }
}

void lead_memory_follow(const struct lead_call *call)
{
    follow_voters(call->view, call->memory);
    follow_heir(call);
    follow_leader(call);
    follow_resignation(call);
}
