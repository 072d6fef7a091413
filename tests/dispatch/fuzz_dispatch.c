/* Fuzzes the dispatcher and the handlers with well-formed requests. An input is a story (story.h).
 * With DISPATCH_NARRATE=1, the target prints each request and its answer. */
#include "tests/fuzz/fuzz.h"

#include <string.h>

#include "node/view/keycache.h"
#include "tests/dispatch/story.h"
#include "tests/search/cheap.h"
#include "tests/search/must.h"

#define USUAL_WORK 20u
#define OTHER_VALUES 1024u /* that an edit can take from pools which are not its field's */

/* libFuzzer defines the first function, and calls the second one. */
__attribute__((weak)) size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t size_max);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned seed);

static uint64_t random_state;

static unsigned *work_of(const uint8_t *data, size_t size)
{
    static unsigned works[1u << 16];

    return &works[cheap_hash(0, data, size) % COUNT(works)];
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct story story;

    if (row_count == 0) {
        story_open();
        if (getenv("DISPATCH_NARRATE") != NULL) {
            story_narrate();
        }
    }
    story_decode((struct bytes){data, size}, &story);
    *work_of(data, size) = story_run(&story).work;
    /* libFuzzer searches for leaks after each input that keeps memory, and that is slow. */
    world_enter(story.world);
    keycache_clear(keycache_mine());
    return 0;
}

/* ---- mutations that keep the form of a story ---- */

static unsigned below(unsigned bound)
{
    return (unsigned)(cheap_random(&random_state) % bound);
}

static struct step any_step(void)
{
    unsigned row = below(row_count);

    return (struct step){.row = row, .user = rows[row].user};
}

static void begin_anew(struct story *story)
{
    *story = (struct story){.step_count = 1, .steps = {any_step()}};
    story->world = rows[story->steps[0].row].world;
}

static void choose_value(const struct step *step, struct edit *edit)
{
    unsigned count = values_count(rows[step->row].places[edit->place].pools);
    unsigned others = below(2) == 0 ? 8 : OTHER_VALUES; /* The earlier answers come first. */

    edit->value = (uint16_t)(below(8) > 0 ? below(count) : count + below(others));
    edit->literal.size = 0;
}

/* The fields of the operation come first, and get most edits. A template has the most values. */
static void add_edit(struct step *step)
{
    const struct row *row = &rows[step->row];
    struct edit *edit = &step->edits[step->edit_count < STORY_EDITS_MAX ? step->edit_count++
                                                                        : below(STORY_EDITS_MAX)];

    edit->place = (uint8_t)below(row->place_count);
    if (row->places[edit->place].depth == 1) {
        edit->place = (uint8_t)below(row->place_count);
    }
    for (unsigned i = 0; i < row->place_count; i++) {
        if (row->places[i].kind == PLACE_TEMPLATE && below(3) == 0) {
            edit->place = (uint8_t)i;
        }
    }
    choose_value(step, edit);
}

static void change_edit(struct step *step)
{
    static uint8_t literal[UINT8_MAX];
    struct edit *edit = &step->edits[below(step->edit_count)];
    struct bytes old = edit->literal;

    if (below(3) == 0) {
        *edit = step->edits[--step->edit_count];
    } else if (below(2) == 0) {
        choose_value(step, edit);
    } else {
        old = old.size > 0
                  ? old
                  : values_at(rows[step->row].places[edit->place].pools, edit->value).bytes;
        old.size = old.size < sizeof literal ? old.size : sizeof literal;
        if (old.size > 0) {
            memmove(literal, old.base, old.size);
        }
        edit->literal =
            (struct bytes){literal, LLVMFuzzerMutate(literal, old.size, sizeof literal)};
    }
}

static void change_steps(struct story *story, struct step *step)
{
    struct step *end = story->steps + story->step_count;

    if (story->step_count > 1 && (story->step_count == STORY_STEPS_MAX || below(2) == 0)) {
        memmove(step, step + 1, (size_t)(end - step - 1) * sizeof *step);
        story->step_count--;
    } else {
        memmove(step + 1, step, (size_t)(end - step) * sizeof *step);
        story->step_count++;
        if (below(4) > 0) {
            step[below(2)] = any_step();
        }
    }
}

static void mutate(struct story *story)
{
    struct step *step = &story->steps[below(story->step_count)];
    unsigned choice = below(20);

    if (choice == 0) {
        story->world = (enum world)below(WORLDS);
    } else if (choice == 1) {
        step->user = below(world_user_count);
    } else if (choice == 2) {
        step->state = below(STORY_STATES);
    } else if (choice == 3) {
        step->manner = (enum manner)below(MANNERS);
    } else if (choice == 4) {
        begin_anew(story);
    } else if (choice <= 6) {
        change_steps(story, step);
    } else if (choice <= 11 && step->edit_count > 0) {
        change_edit(step);
    } else if (choice == 12) {
        for (unsigned count = 2 + below(4); count > 0; count--) {
            add_edit(step);
        }
    } else {
        add_edit(step);
    }
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned seed)
{
    uint8_t bytes[STORY_SIZE_MAX];
    struct story story;
    size_t new_size;

    random_state = seed;
    story_decode((struct bytes){data, size}, &story);
    /* libFuzzer would give a slow input as many turns as a fast one. */
    if (below(*work_of(data, size) + 1) >= USUAL_WORK) {
        begin_anew(&story);
    }
    mutate(&story);
    new_size = story_encode(&story, bytes);
    if (new_size > size_max) {
        return size;
    }
    memcpy(data, bytes, new_size);
    return new_size;
}
