/* Checks the calls on one object for linearizability. See linear.h. */
#include "history/linear.h"

#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"

#define STATE_NOTHING (UINT32_MAX - 1)
#define STATE_GONE (UINT32_MAX - 2)

/* One way in which all answers so far can be right. */
struct possible {
    uint64_t done; /* the slots of pending calls that have taken effect */
    uint32_t state;
};

struct possible_set {
    size_t count;
    struct possible list[LINEAR_STATES_MAX];
};

struct search {
    const struct linear_call *calls;
    size_t slots[LINEAR_OPEN_MAX]; /* pending calls */
    uint64_t open;                 /* the slots in use */
    uint64_t optional;             /* slots of calls with an unknown outcome */
    uint64_t repeatable;           /* slots that stand for any number of equal calls */
    uint64_t reads;
    uint64_t steps;
    bool exhausted;
    struct possible_set now, next, seen;
};

static bool is_read(enum linear_kind kind)
{
    return kind == LINEAR_IS || kind == LINEAR_IS_NOT || kind == LINEAR_ABSENT;
}

static bool has_value(uint32_t state)
{
    return state != STATE_NOTHING && state != STATE_GONE;
}

/* Can the call take effect in this state? */
static bool fits(const struct linear_call *call, uint32_t state)
{
    switch (call->kind) {
    case LINEAR_CREATE:
        return state == STATE_NOTHING;
    case LINEAR_CHANGE:
    case LINEAR_DESTROY:
        return has_value(state);
    case LINEAR_SET:
        return true;
    case LINEAR_IS:
        return state == call->value;
    case LINEAR_IS_NOT:
        return state != call->value;
    case LINEAR_ABSENT:
        return !has_value(state);
    }
    return false;
}

static uint32_t state_after(const struct linear_call *call, uint32_t state)
{
    return is_read(call->kind) ? state : call->kind == LINEAR_DESTROY ? STATE_GONE : call->value;
}

/* Does @one make @other redundant? Calls with an unknown outcome need not take effect, but reads
 * must. So, all else being equal, a possibility is better if it has used fewer calls with an
 * unknown outcome and has satisfied more reads. */
static bool stands_for(const struct search *search, const struct possible *one,
                       const struct possible *other)
{
    return one->state == other->state &&
           ((one->done ^ other->done) & ~search->optional & ~search->reads) == 0 &&
           (one->done & ~other->done & search->optional) == 0 &&
           (other->done & ~one->done & search->reads) == 0;
}

static void add(struct search *search, struct possible_set *set, struct possible possible)
{
    search->steps += set->count + 1;
    for (size_t i = 0; i < set->count; i++) {
        if (stands_for(search, &set->list[i], &possible)) {
            return;
        }
    }
    if (set->count == LINEAR_STATES_MAX || search->steps > LINEAR_STEPS_MAX) {
        search->exhausted = true;
        return;
    }
    set->list[set->count++] = possible;
}

/* Like add(), but also remove the entries that @possible makes redundant. No caller may be
 * iterating over @set. */
static void replace(struct search *search, struct possible_set *set, struct possible possible)
{
    size_t kept = 0;

    search->steps += set->count;
    for (size_t i = 0; i < set->count; i++) {
        if (!stands_for(search, &possible, &set->list[i]) ||
            stands_for(search, &set->list[i], &possible)) {
            set->list[kept++] = set->list[i];
        }
    }
    set->count = kept;
    add(search, set, possible);
}

/* A read that fits takes effect at once, because waiting never helps. */
static void take_reads(const struct search *search, struct possible *possible)
{
    uint64_t left = search->open & search->reads & ~possible->done;

    while (left != 0) {
        unsigned slot = (unsigned)__builtin_ctzll(left);

        left &= left - 1;
        if (fits(&search->calls[search->slots[slot]], possible->state)) {
            possible->done |= UINT64_C(1) << slot;
        }
    }
}

/* Find all continuations of @from in which the call in @slot takes effect, after any other pending
 * calls. search->seen is the work list, which only grows. */
static void explore(struct search *search, struct possible from, unsigned slot)
{
    uint64_t bit = UINT64_C(1) << slot;

    search->seen.count = 0;
    take_reads(search, &from);
    add(search, &search->seen, from);
    for (size_t i = 0; i < search->seen.count && !search->exhausted; i++) {
        struct possible at = search->seen.list[i];
        uint64_t left = search->open & ~search->reads & ~at.done;

        if ((at.done & bit) != 0) {
            at.done &= ~bit;
            replace(search, &search->next, at);
            continue;
        }
        while (left != 0) {
            unsigned other = (unsigned)__builtin_ctzll(left);
            const struct linear_call *call = &search->calls[search->slots[other]];

            left &= left - 1;
            if (fits(call, at.state)) {
                struct possible then = {at.done | (UINT64_C(1) << other & ~search->repeatable),
                                        state_after(call, at.state)};

                take_reads(search, &then);
                add(search, &search->seen, then);
            }
        }
    }
}

/* ---- the calls in the order of their times ---- */

/* A call with an unknown outcome that has taken effect in every possibility is over. */
static void free_slots(struct search *search)
{
    uint64_t over = search->optional;

    for (size_t i = 0; i < search->now.count; i++) {
        over &= search->now.list[i].done;
    }
    for (size_t i = 0; i < search->now.count; i++) {
        search->now.list[i].done &= ~over;
    }
    search->open &= ~over;
    search->optional &= ~over;
}

static bool is_repeatable(const struct linear_call *call)
{
    return call->end == LINEAR_NEVER &&
           (call->kind == LINEAR_DESTROY || call->value == LINEAR_VALUE_UNREAD);
}

/* Is an equal repeatable call already pending? */
static bool is_repeated(const struct search *search, const struct linear_call *call)
{
    uint64_t left = is_repeatable(call) ? search->repeatable : 0;

    while (left != 0) {
        if (search->calls[search->slots[__builtin_ctzll(left)]].kind == call->kind) {
            return true;
        }
        left &= left - 1;
    }
    return false;
}

static void begin(struct search *search, size_t call)
{
    uint64_t bit;
    unsigned slot;

    if (is_repeated(search, &search->calls[call])) {
        return;
    }
    if (search->open == UINT64_MAX) {
        free_slots(search);
    }
    if (search->open == UINT64_MAX) {
        search->exhausted = true;
        return;
    }
    slot = (unsigned)__builtin_ctzll(~search->open);
    bit = UINT64_C(1) << slot;
    search->slots[slot] = call;
    search->open |= bit;
    search->optional &= ~bit;
    search->reads &= ~bit;
    if (search->calls[call].end == LINEAR_NEVER) {
        search->optional |= bit;
    }
    if (is_repeatable(&search->calls[call])) {
        search->repeatable |= bit;
    }
    if (is_read(search->calls[call].kind)) {
        search->reads |= bit;
    }
}

/* Returns false if no possibility is left. */
static bool end(struct search *search, size_t call)
{
    unsigned slot = 0;

    while ((search->open & UINT64_C(1) << slot) == 0 || search->slots[slot] != call) {
        slot++;
    }
    search->next.count = 0;
    for (size_t i = 0; i < search->now.count && !search->exhausted; i++) {
        explore(search, search->now.list[i], slot);
    }
    search->open &= ~(UINT64_C(1) << slot);
    search->now.count = search->next.count;
    memcpy(search->now.list, search->next.list, search->next.count * sizeof search->now.list[0]);
    return search->now.count > 0;
}

struct ending {
    uint64_t time;
    size_t call;
};

static int compare_endings(const void *left, const void *right)
{
    const struct ending *a = left, *b = right;

    return a->time != b->time ? (a->time < b->time ? -1 : 1)
                              : (a->call > b->call) - (a->call < b->call);
}

/* If times are equal, starts come before ends, because the calls may overlap. */
static enum linear_verdict go_through(struct search *search, const struct ending *endings,
                                      size_t count, size_t *ret_call)
{
    size_t started = 0;

    for (size_t i = 0; i < count && endings[i].time != LINEAR_NEVER; i++) {
        while (started < count && search->calls[started].start <= endings[i].time) {
            begin(search, started++);
        }
        if (search->exhausted) {
            return LINEAR_UNDECIDED;
        }
        if (!end(search, endings[i].call)) {
            *ret_call = endings[i].call;
            return search->exhausted ? LINEAR_UNDECIDED : LINEAR_WRONG;
        }
    }
    return search->exhausted ? LINEAR_UNDECIDED : LINEAR_CORRECT;
}

enum linear_verdict linear_check(const struct linear_call *calls, size_t count, size_t *ret_call)
{
    MEMORY_SCOPED struct ending *endings = malloc((count + 1) * sizeof *endings);
    MEMORY_SCOPED struct search *search = malloc(sizeof *search);

    if (endings == NULL || search == NULL) {
        return LINEAR_UNDECIDED;
    }
    search->calls = calls;
    search->open = search->optional = search->repeatable = search->reads = search->steps = 0;
    search->exhausted = false;
    search->now.count = 1;
    search->now.list[0] = (struct possible){0, STATE_NOTHING};
    for (size_t i = 0; i < count; i++) {
        endings[i] = (struct ending){calls[i].end, i};
    }
    qsort(endings, count, sizeof *endings, compare_endings);
    return go_through(search, endings, count, ret_call);
}
