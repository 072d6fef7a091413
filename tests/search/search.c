/* The search keeps only the sequence that has led to a state, and makes its moves again when it
 * expands the state. */
#include "tests/search/search.h"

#include <string.h>

#include "tests/search/cheap.h"
#include "tests/search/must.h"

#define SEEN_BITS 21u
#define INSISTS_DEPTH 1u /* signatures are slow, so longer sequences leave them to the walks */
#define REFUSALS_ONE_IN 16u
#define TRIES_MAX 400u /* for one walk */

/* ---- one move ---- */

struct step {
    bool applies; /* everything that the move names exists */
    unsigned harms;
    struct outcome outcome;
    const struct survey *survey; /* after the move */
    struct person anna;
    struct survey changed;
};

/* The rig must be in @state. */
static void take_step(const struct state *state, const struct move *move, bool insists,
                      struct step *step)
{
    rig_forget();
    step->anna = state->anna;
    step->survey = &state->survey;
    step->harms = 0;
    step->applies = person_move(&step->anna, &state->survey, move, insists, &step->outcome);
    if (!step->applies) {
        return;
    }
    if (rig_log()->changed || step->outcome.operation == QUADHSM__REQUEST__OP_APPROVAL_SIGN) {
        person_log_in(&step->anna);
        survey_take(&step->changed);
        step->survey = &step->changed;
        person_note_keys(&step->anna, step->survey);
    }
    step->harms = oracle_judge(state, step->survey, &step->anna, &step->outcome);
}

static void advance(struct state *state, const struct step *step)
{
    rig_saved_close(&state->rig);
    state->rig = rig_save();
    state->anna = step->anna;
    if (step->survey != &state->survey) {
        state->survey = *step->survey;
    }
}

/* Owns: rig_saved_close(&ret_state->rig). */
static void begin(const struct search *search, struct state *ret_state)
{
    rig_restore(&search->start.rig);
    *ret_state = search->start;
    ret_state->rig = rig_save();
}

/* Returns the harms of the last move. */
static unsigned replay(const struct search *search, const struct sequence *sequence,
                       struct state *ret_state)
{
    struct step step = {.harms = 0};

    begin(search, ret_state);
    for (unsigned i = 0; i < sequence->length; i++) {
        take_step(ret_state, &search->moves->list[sequence->moves[i]], true, &step);
        advance(ret_state, &step);
    }
    return step.harms;
}

static struct sequence followed_by(struct sequence sequence, unsigned move)
{
    sequence.moves[sequence.length++] = (uint8_t)move;
    return sequence;
}

static void note(struct search *search, const struct sequence *sequence, const struct step *step)
{
    search->move_count++;
    search->made[sequence->moves[sequence->length - 1]] |=
        step->outcome.err == QH_OK || step->outcome.verified;
    for (unsigned harm = 0; step->harms != 0 && harm < HARM_COUNT; harm++) {
        if ((step->harms & 1u << harm) != 0 && ((search->reached & 1u << harm) == 0 ||
                                                sequence->length < search->shortest[harm].length)) {
            search->shortest[harm] = *sequence;
        }
    }
    search->reached |= step->harms;
}

/* ---- breadth first ---- */

struct frontier {
    uint64_t *seen; /* a hash table of digests; 0: free */
    struct sequence *states;
    unsigned count;
};

static void add_state(struct frontier *frontier, const struct sequence *sequence,
                      const struct survey *survey, const struct person *anna)
{
    const uint64_t mask = (1u << SEEN_BITS) - 1;
    uint64_t digest = cheap_hash(person_digest(anna), &survey->digest, sizeof survey->digest) | 1;
    uint64_t at = digest >> 1 & mask;

    while (frontier->seen[at] != 0 && frontier->seen[at] != digest) {
        at = (at + 1) & mask;
    }
    if (frontier->seen[at] == 0) {
        QH_ASSERT(frontier->count < mask / 2);
        frontier->seen[at] = digest;
        frontier->states[frontier->count++] = *sequence;
    }
}

static void expand(struct search *search, struct frontier *frontier, unsigned index, bool last)
{
    const struct sequence sequence = frontier->states[index];
    struct state state;
    struct step step;

    (void)replay(search, &sequence, &state);
    for (unsigned move = 0; move < search->moves->count; move++) {
        const struct sequence longer = followed_by(sequence, move);

        take_step(&state, &search->moves->list[move], sequence.length < INSISTS_DEPTH, &step);
        if (!step.applies) {
            continue;
        }
        note(search, &longer, &step);
        if (!last && step.outcome.err == QH_OK) {
            add_state(frontier, &longer, step.survey, &step.anna);
        }
        rig_restore(&state.rig);
    }
    rig_saved_close(&state.rig);
    search->expanded_count++;
}

void search_breadth_first(struct search *search, unsigned depth, unsigned states_max)
{
    struct frontier frontier = {.seen = calloc(1u << SEEN_BITS, sizeof(uint64_t)),
                                .states = calloc(1u << (SEEN_BITS - 1), sizeof(struct sequence))};
    unsigned first = 0;
    bool whole = true;

    QH_ASSERT(frontier.seen != NULL && frontier.states != NULL);
    add_state(&frontier, &(struct sequence){0}, &search->start.survey, &search->start.anna);
    for (unsigned level = 1; level <= depth && whole; level++) {
        uint64_t count = frontier.count - first;
        uint64_t left = states_max > first ? states_max - first : 0;
        uint64_t chosen = level <= SEARCH_WHOLE_DEPTH || count < left ? count : left;

        whole = chosen == count;
        for (uint64_t i = 0; i < chosen; i++) {
            expand(search, &frontier, first + (unsigned)(i * count / chosen),
                   level == depth || !whole);
        }
        first += (unsigned)count;
        search->whole_depth += whole;
    }
    search->state_count = frontier.count;
    free(frontier.seen);
    free(frontier.states);
}

/* ---- random sequences ---- */

/* Leave out each move that @harm does not need. */
static void shorten(struct search *search, enum harm harm)
{
    struct sequence *sequence = &search->shortest[harm];

    for (unsigned i = sequence->length - 1u; i > 0; i--) {
        struct sequence shorter = *sequence;
        struct state state;

        memmove(&shorter.moves[i - 1], &shorter.moves[i], shorter.length-- - i);
        if ((replay(search, &shorter, &state) & 1u << harm) != 0) {
            *sequence = shorter;
        }
        rig_saved_close(&state.rig);
    }
}

/* Most moves are refused or change nothing. The walk takes few of them, and tries another. */
static void walk(struct search *search, uint64_t *random)
{
    struct sequence sequence = {0};
    struct state state;
    struct step step;

    begin(search, &state);
    for (unsigned i = 0; i < TRIES_MAX && sequence.length < SEARCH_WALK_LENGTH; i++) {
        unsigned move = (unsigned)(cheap_random(random) % search->moves->count);
        bool keeps = cheap_random(random) % REFUSALS_ONE_IN == 0;
        const struct sequence longer = followed_by(sequence, move);

        take_step(&state, &search->moves->list[move], keeps, &step);
        if (!step.applies) {
            continue;
        }
        note(search, &longer, &step);
        if (keeps || (step.outcome.err == QH_OK &&
                      (step.survey != &state.survey || step.outcome.gained_session))) {
            advance(&state, &step);
            sequence = longer;
        } else {
            rig_restore(&state.rig);
        }
    }
    rig_saved_close(&state.rig);
}

void search_walk(struct search *search, uint64_t seed, unsigned count)
{
    unsigned before = search->reached;

    for (unsigned i = 0; i < count; i++) {
        walk(search, &seed);
    }
    for (enum harm harm = 0; harm < HARM_COUNT; harm++) {
        if ((search->reached & ~before & 1u << harm) != 0) {
            shorten(search, harm);
        }
    }
}

/* ---- telling ---- */

void search_tell(struct search *search, const struct sequence *sequence)
{
    struct state state;
    struct step step;

    begin(search, &state);
    for (unsigned i = 0; i < sequence->length; i++) {
        take_step(&state, &search->moves->list[sequence->moves[i]], true, &step);
        printf("    %u. Anna %s", i + 1, search->moves->list[sequence->moves[i]].words);
        if (!step.applies) {
            printf(": it names something that does not exist");
        } else if (step.outcome.err != QH_OK) {
            printf(": %s (%s)", err_message(step.outcome.err), step.outcome.detail);
        }
        for (enum harm harm = 0; harm < HARM_COUNT; harm++) {
            if ((step.harms & 1u << harm) != 0) {
                printf("; %s", oracle_words(harm));
            }
        }
        printf(".\n");
        search->reached |= step.harms;
        advance(&state, &step);
    }
    rig_saved_close(&state.rig);
}
