/* qh-sweep: sends a fixed set of generated requests to the real dispatcher (doc/testing.md).
 *
 *   qh-sweep [WORD]    only the rows that contain WORD, and with figures for each
 *
 * Each row goes through these stages:
 *
 *   1. The row as it is, in each context: as each user, and in each world, state and manner.
 *   2. Each value in each field. For each field, the first value with a new kind of answer is
 *      picked, and so is a large one.
 *   3. Each pick in each context.
 *   4. Each pair of picks, and each pick with each value of another field.
 *   5. Random mixtures of many values and contexts, some of them after another row.
 *
 * A stage ends when it has done SWEEP_WORK units of work. It takes its cases in a scattered order,
 * so a part of a stage is a sample of the whole. QH_SEED chooses another sample. */
#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/request/descriptor.h"
#include "tests/dispatch/story.h"
#include "tests/search/cheap.h"
#include "tests/search/must.h"
#include "wire/operation.h"

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define __SANITIZE_ADDRESS__ 1 /* NOLINT: gcc's name */
#endif
#endif

#ifdef __SANITIZE_ADDRESS__
#define WORK_DEFAULT 6u
#else
#define WORK_DEFAULT 170u
#endif
#define EDITS_MAX 2048u
#define PICK_WORK_MAX 32u
#define BREAKING_MAX 3u    /* picks of any kind in a mixture */
#define TEMPLATE_TRIES 12u /* to add an attribute to a mixture */
#define MIXTURES_PER_PAIR 4u
#define CONTEXTS_WORK 2000u /* enough for all contexts of a row that is not slow */
#define CONTEXTS_MAX 64u
#define FAULTS_MAX 20u
#define PRIME 16777259u /* above the number of cases in any stage */
#define KEPT_INPUT "fuzz_dispatch-failed-input"

/* The parent reads this when the child that runs the stories has ended. */
static struct progress {
    unsigned row;
    bool ended; /* all rows are done */
    struct story story;
    uint64_t story_count;
    bool authorized[DESCRIPTORS_MAX], succeeded[DESCRIPTORS_MAX];
} * progress;

/* All of a story except for its edits. */
struct context {
    enum world world;
    unsigned user, state;
    enum manner manner;
    bool after_row; /* the row is first sent as it is */
};

struct edits {
    struct edit list[EDITS_MAX];
    uint64_t kinds[EDITS_MAX];
    bool harmless[EDITS_MAX]; /* The answer has the same error as without the edit. */
    unsigned count;
};

static struct {
    const struct row *row;
    unsigned own_places, places; /* of the operation, and all */
    struct context usual, contexts[CONTEXTS_MAX];
    unsigned context_count;
    struct ending plain;
    struct edits own, common;         /* picks for the operation's fields, and for the others */
    struct edits fitting;             /* the operation's further values that fit the shape */
    const struct edits *left, *right; /* that the present stage crosses */
    unsigned first_place;             /* of the present stage */
    uint64_t work_left;
} sweep;

static uint64_t stage_work, seed, random_state;
static const char *only;

static unsigned random_below(unsigned bound)
{
    return (unsigned)(cheap_random(&random_state) % bound);
}

/* ---- stories ---- */

static struct ending run(const struct story *story)
{
    unsigned operation = rows[story->steps[story->step_count - 1].row].operation;
    struct ending ending;

    progress->story = *story;
    progress->story_count++;
    ending = story_run(story);
    progress->authorized[operation] |= ending.authorized;
    progress->succeeded[operation] |= ending.err == QH_OK;
    sweep.work_left -= ending.work < sweep.work_left ? ending.work + 0u : sweep.work_left;
    return ending;
}

static struct story story_of(struct context context, const struct edit *edits, unsigned edit_count)
{
    const struct step plain = {.row = progress->row, .user = sweep.row->user};
    struct story story = {context.world, 1u + context.after_row, {plain, plain}};
    struct step *step = &story.steps[story.step_count - 1];

    *step = (struct step){progress->row,  context.user, context.state,
                          context.manner, edit_count,   {{0}}};
    for (unsigned i = 0; i < edit_count; i++) {
        step->edits[i] = edits[i];
    }
    return story;
}

static struct ending run_in(struct context context, const struct edit *edits, unsigned edit_count)
{
    struct story story = story_of(context, edits, edit_count);

    return run(&story);
}

/* Run the cases from 0 to @count in a scattered order, until the stage's work is done. */
static void run_stage(void (*run_case)(unsigned index), unsigned count, unsigned weight)
{
    unsigned first = count > 0 ? random_below(count) : 0, done = 0;

    QH_ASSERT(count < PRIME);
    sweep.work_left = stage_work * weight;
    for (; done < count && sweep.work_left > 0; done++) {
        run_case((unsigned)((first + (uint64_t)done * PRIME) % count));
    }
    if (only != NULL) {
        printf("    %u of %u\n", done, count);
    }
}

/* ---- 1: contexts ---- */

/* Later stages leave out the contexts in which the row does not get beyond its login. */
static void try_context(struct context context)
{
    if (sweep.work_left > 0 && run_in(context, NULL, 0).authorized) {
        QH_ASSERT(sweep.context_count < CONTEXTS_MAX);
        sweep.contexts[sweep.context_count++] = context;
    }
}

static void sweep_contexts(void)
{
    struct context context = sweep.usual;

    sweep.contexts[sweep.context_count++] = context;
    sweep.work_left = 4 * stage_work + CONTEXTS_WORK;
    for (context.user = 0; context.user < world_user_count; context.user++) {
        if (context.user != sweep.usual.user) {
            try_context(context);
        }
    }
    for (context = sweep.usual; ++context.state < STORY_STATES;) {
        try_context(context);
    }
    for (context = sweep.usual; context.manner < MANNERS; context.manner++) {
        context.after_row = context.manner == MANNER_ONCE || context.manner == MANNER_SAME_ID;
        if (context.manner != MANNER_BESIDE_NEXT && context.manner != MANNER_APPROVED) {
            try_context(context);
        }
    }
    for (context = sweep.usual, context.world = 0; context.world < WORLDS; context.world++) {
        if (context.world != sweep.usual.world) {
            try_context(context);
        }
        if (context.world == WORLD_APPROVALS) {
            try_context((struct context){context.world, context.user, .manner = MANNER_APPROVED});
        }
    }
}

/* ---- 2: single fields ---- */

static void add_edit(struct edits *edits, struct edit edit, uint64_t kind, enum qh_err err)
{
    if (edits->count < EDITS_MAX) {
        edits->list[edits->count] = edit;
        edits->harmless[edits->count] = err == sweep.plain.err;
        edits->kinds[edits->count++] = kind;
    }
}

static void pick(struct edit edit, struct ending ending)
{
    const struct place *place = &sweep.row->places[edit.place];
    struct edits *picks = place->depth > 1 ? &sweep.own : &sweep.common;
    struct value value = values_at(place->pools, edit.value);
    uint64_t kind = ending.kind;

    /* A megabyte of data would use up the later stages. */
    if (!ending.well_formed || ending.request == sweep.plain.request ||
        ending.work > 4 * sweep.plain.work + PICK_WORK_MAX) {
        return;
    }
    /* An attribute that the node accepts counts as a field. */
    if (place->kind == PLACE_TEMPLATE && ending.err == sweep.plain.err) {
        kind += value.number * 2 + (value.bytes.size == 1 && value.bytes.base[0] != 0);
    }
    kind += value.kind == VALUE_LARGEST ||
            (value.bytes.size == VALUES_LONG && place->kind == PLACE_VALUE);
    /* A session object takes other paths than a stored one. */
    kind += (place->pools & 1u << POOL_OBJECTS) != 0 && value.bytes.size > OBJECT_ID_SIZE ? 2 : 0;
    for (unsigned i = 0; i < picks->count; i++) {
        if (picks->list[i].place == edit.place && picks->kinds[i] == kind) {
            if (place->depth > 1) {
                add_edit(&sweep.fitting, edit, kind, ending.err);
            }
            return;
        }
    }
    add_edit(picks, edit, kind, ending.err);
}

static void run_edit(unsigned place, unsigned value)
{
    struct edit edit = {.place = (uint8_t)place, .value = (uint16_t)value};

    pick(edit, run_in(sweep.usual, &edit, 1));
}

static void run_any_value(unsigned index)
{
    unsigned place = sweep.first_place;

    for (; index >= values_count(sweep.row->places[place].pools); place++) {
        index -= values_count(sweep.row->places[place].pools);
    }
    run_edit(place, index);
}

static void sweep_values(unsigned first_place, unsigned end_place, unsigned weight)
{
    unsigned count = 0;

    for (unsigned i = first_place; i < end_place; i++) {
        count += values_count(sweep.row->places[i].pools);
    }
    sweep.first_place = first_place;
    run_stage(run_any_value, count, weight);
}

/* Each field of the operation gets two values, however little work is allowed. */
static void sweep_fields(void)
{
    for (unsigned place = 0; place < sweep.places; place++) {
        unsigned pools = sweep.row->places[place].pools, largest = values_count(pools) - 2;

        run_edit(place, 0);
        if (place < sweep.own_places) {
            run_edit(place, values_at(pools, largest).kind == VALUE_LARGEST ? largest : 1);
        }
    }
    sweep_values(0, sweep.own_places, 12);
    if (sweep.row == rows || sweep.row[-1].operation != sweep.row->operation) {
        sweep_values(sweep.own_places, sweep.places, 1);
    }
}

/* ---- 3 to 5: crossing ---- */

static void run_pick_in_context(unsigned index)
{
    (void)run_in(sweep.contexts[index / sweep.left->count],
                 &sweep.left->list[index % sweep.left->count], 1);
}

static void sweep_in_contexts(const struct edits *picks, unsigned weight)
{
    sweep.left = picks;
    run_stage(run_pick_in_context, picks->count * sweep.context_count, weight);
}

static void run_pair(unsigned index)
{
    unsigned left = index / sweep.right->count, right = index % sweep.right->count;
    const struct edit pair[] = {sweep.left->list[left], sweep.right->list[right]};

    if ((sweep.left != sweep.right || left < right) &&
        (pair[0].place != pair[1].place ||
         sweep.row->places[pair[0].place].kind == PLACE_TEMPLATE)) {
        (void)run_in(sweep.usual, pair, COUNT(pair));
    }
}

static void sweep_pairs(const struct edits *left, const struct edits *right, unsigned weight)
{
    sweep.left = left;
    sweep.right = right;
    run_stage(run_pair, left->count * right->count, weight);
}

/* Returns false if @edits has no such value of @place. */
static bool choose(const struct edits *edits, unsigned place, bool harmless, struct edit *ret_edit)
{
    unsigned seen = 0;

    for (unsigned i = 0; i < edits->count; i++) {
        if (edits->list[i].place == place && (edits->harmless[i] || !harmless) &&
            random_below(++seen) == 0) {
            *ret_edit = edits->list[i];
        }
    }
    return seen > 0;
}

static void add_value(struct step *step, unsigned place, bool harmless)
{
    const struct edits *picks = place < sweep.own_places ? &sweep.own : &sweep.common;
    struct edit *edit = &step->edits[step->edit_count];

    if (step->edit_count >= STORY_EDITS_MAX - BREAKING_MAX) {
        return;
    }
    if (!harmless && random_below(2) == 0) { /* also values that the shape refuses by themselves */
        *edit = (struct edit){.place = (uint8_t)place, .value = (uint16_t)random_below(3)};
        step->edit_count++;
    } else {
        step->edit_count +=
            (random_below(3) == 0 && choose(&sweep.fitting, place, harmless, edit)) ||
            choose(picks, place, harmless, edit);
    }
}

/* Each part of the context comes from another one, or is the usual one. */
static struct context mix_contexts(void)
{
    struct context mixed = sweep.usual;

    for (unsigned count = random_below(4); count > 0; count--) {
        const struct context *other = &sweep.contexts[random_below(sweep.context_count)];

        mixed.world = other->world != sweep.usual.world ? other->world : mixed.world;
        mixed.user = other->user != sweep.usual.user ? other->user : mixed.user;
        mixed.state = other->state != 0 ? other->state : mixed.state;
        mixed.manner = other->manner != MANNER_ONCE ? other->manner : mixed.manner;
        mixed.after_row |= other->after_row;
    }
    return mixed;
}

/* A request with many harmless values still gets far, and has many triples of fields at once. A
 * few other picks then lead it into the paths of refusals. Each fourth mixture takes any values,
 * because some are only accepted together. */
static void run_mixture(unsigned index)
{
    struct story story = story_of(mix_contexts(), NULL, 0);
    struct step *step = &story.steps[story.step_count - 1];
    unsigned rarity = index % 2 == 0 ? 2 : 2 + random_below(6), first = random_below(sweep.places);

    for (unsigned i = 0; i < sweep.places; i++) {
        unsigned place = (first + i) % sweep.places;
        bool is_template = sweep.row->places[place].kind == PLACE_TEMPLATE;

        for (unsigned tries = is_template ? TEMPLATE_TRIES : 1; tries > 0; tries--) {
            if (random_below(place < sweep.own_places ? rarity : 2 * rarity) == 0) {
                add_value(step, place, index % 4 != 0 || place >= sweep.own_places);
            }
        }
    }
    for (unsigned count = random_below(BREAKING_MAX + 1); count > 0 && sweep.own.count > 0;
         count--) {
        step->edits[step->edit_count++] = sweep.own.list[random_below(sweep.own.count)];
    }
    if (index % 8 == 1 && story.step_count == 1) {
        unsigned other = random_below(row_count);

        story.steps[story.step_count++] = *step;
        *step = (struct step){.row = other, .user = rows[other].user};
        step->manner = index % 16 == 1 ? MANNER_BESIDE_NEXT : MANNER_ONCE;
    }
    (void)run(&story);
}

static void sweep_row(const struct row *row)
{
    sweep.row = row;
    sweep.places = row->place_count;
    for (sweep.own_places = 0; row->places[sweep.own_places].depth > 1;) {
        sweep.own_places++;
    }
    sweep.usual = (struct context){.world = row->world, .user = row->user};
    sweep.context_count = sweep.own.count = sweep.common.count = sweep.fitting.count = 0;
    random_state = cheap_hash(seed, row->request, strlen(row->request));
    sweep.plain = run_in(sweep.usual, NULL, 0);
    if (only != NULL) {
        printf("%s: %s for %s\n", row->request, err_name(sweep.plain.err),
               world_users[row->user].name);
    }
    sweep_contexts();
    sweep_fields();
    sweep_in_contexts(&sweep.own, 5);
    sweep_pairs(&sweep.own, &sweep.own, 6);
    sweep_pairs(&sweep.own, &sweep.fitting, 2);
    run_stage(run_mixture, MIXTURES_PER_PAIR * sweep.own.count * sweep.own.count + 32, 12);
}

/* ---- the program ---- */

/* Returns false if @work has ended the child. */
static bool in_child(void (*work)(void))
{
    int status;
    pid_t child;

    child = fork();
    QH_ASSERT(child >= 0);
    if (child == 0) {
        story_open(); /* After a fork, the secrets that wait for reuse would count as leaks. */
        work();
        exit(0);
    }
    QH_ASSERT(waitpid(child, &status, 0) == child);
    if (WIFSIGNALED(status)) {
        printf("signal %d (%s)\n", WTERMSIG(status), strsignal(WTERMSIG(status)));
    }
    return status == 0;
}

static void sweep_rest(void)
{
    for (; progress->row < row_count; progress->row++) {
        if (only == NULL || strstr(rows[progress->row].request, only) != NULL) {
            sweep_row(&rows[progress->row]);
        }
    }
    progress->ended = true;
}

static void tell_last_story(void)
{
    uint8_t bytes[STORY_SIZE_MAX];
    size_t size = story_encode(&progress->story, bytes);
    FILE *file = fopen(KEPT_INPUT, "wb");

    printf("FAILED: this story, which fuzz_dispatch replays from " KEPT_INPUT ":\n");
    if (file == NULL || fwrite(bytes, 1, size, file) != size || fclose(file) != 0) {
        perror(KEPT_INPUT);
    }
    story_narrate();
    (void)story_run(&progress->story);
    printf("It passes by itself, so an earlier story has a part in the fault.\n");
}

/* Returns the number of operations that no request got far enough with. */
static unsigned check_operations(void)
{
    unsigned missing = 0;

    for (unsigned id = 0; id < DESCRIPTORS_MAX; id++) {
        const struct operation *operation = operation_find(id);

        if (operation == NULL || progress->succeeded[id] ||
            (rows_never(id) != NULL &&
             (progress->authorized[id] || operation->from == OPERATION_FROM_CONTROL))) {
            continue;
        }
        printf("FAILED: no request %s %s: give it a row in tests/dispatch/rows.c\n",
               operation->name,
               progress->authorized[id] ? "succeeds" : "gets beyond its shape and its login");
        missing++;
    }
    return missing;
}

static uint64_t number_from_env(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);

    return text != NULL && text[0] != '\0' ? strtoull(text, NULL, 10) : otherwise;
}

int main(int argc, char **argv)
{
    unsigned faults = 0;

    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    only = argc > 1 ? argv[1] : NULL;
    stage_work = number_from_env("SWEEP_WORK", WORK_DEFAULT);
    seed = number_from_env("QH_SEED", 1);
    progress =
        mmap(NULL, sizeof *progress, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    QH_ASSERT(progress != MAP_FAILED);
    while (faults < FAULTS_MAX && !in_child(sweep_rest)) {
        faults++;
        if (progress->ended || progress->story_count == 0) {
            printf("FAILED: %s\n", progress->ended ? "the stories have leaked memory"
                                                   : "a world, or a row as it is");
            break;
        }
        (void)in_child(tell_last_story);
        progress->row++;
    }
    faults += only == NULL && faults == 0 ? check_operations() : 0;
    printf("sweep: %u rows, %" PRIu64 " stories, seed %" PRIu64 "\n", progress->row,
           progress->story_count, seed);
    printf("%u passed, %u failed\n", faults == 0 ? 1u : 0u, faults);
    return faults == 0 ? 0 : 1;
}
