/* Implements virtual time, the event heap, seeded randomness, and the ways to end a run. */
#include "tests/sim/world.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "tests/sim/node_types.h"

struct world world;

static uint64_t random_state;
static struct world_event *heap;
static size_t heap_count;
static size_t heap_room;
static uint64_t heap_order;

void world_setup(const struct scenario *scenario, uint64_t seed, unsigned rules, bool trace,
                 struct world_result *result)
{
    world = (struct world){
        .scenario = scenario,
        .seed = seed,
        .rules = rules,
        .trace = trace,
        .old_disks_start = world.old_disks_start,
        .by_kind = world.by_kind,
        .progress_unwatched = world.progress_unwatched,
        .disks_unwatched = world.disks_unwatched,
        .now_ms = 1000,
        .heal_ms = 1000 + 1000ull * scenario->seconds,
        .result = result,
    };
    random_state =
        seed * 0x9e3779b97f4a7c15ull + world_hash(scenario->name, strlen(scenario->name));
}

uint64_t world_random(void)
{
    uint64_t z = (random_state += 0x9e3779b97f4a7c15ull);

    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ull;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebull;
    return z ^ (z >> 31);
}

uint64_t world_between(uint64_t low, uint64_t high)
{
    return low >= high ? low : low + world_random() % (high - low + 1);
}

bool world_chance(double probability)
{
    return probability > 0 && (double)(world_random() >> 11) / 9007199254740992.0 < probability;
}

void *world_alloc(size_t size)
{
    void *base = calloc(1, size == 0 ? 1 : size);

    QH_ASSERT(base != NULL);
    return base;
}

void *world_grow(void *base, size_t size)
{
    void *grown = realloc(base, size);

    QH_ASSERT(grown != NULL);
    return grown;
}

void *world_copy(const void *base, size_t size)
{
    void *copy = world_alloc(size);

    if (size > 0) {
        memcpy(copy, base, size);
    }
    return copy;
}

uint64_t world_hash(const void *base, size_t size)
{
    const uint8_t *bytes = base;
    uint64_t hash = 0xcbf29ce484222325ull ^ size;

    while (size > 0) {
        uint64_t word = 0;
        size_t step = size < sizeof word ? size : sizeof word;

        memcpy(&word, bytes, step);
        hash = (hash ^ word) * 0x9fb21c651e98df25ull;
        hash ^= hash >> 32;
        bytes += step;
        size -= step;
    }
    return hash;
}

static bool event_before(const struct world_event *left, const struct world_event *right)
{
    return left->at_ms != right->at_ms ? left->at_ms < right->at_ms : left->order < right->order;
}

static void swap_events(size_t i, size_t j)
{
    struct world_event other = heap[i];

    heap[i] = heap[j];
    heap[j] = other;
}

static void push_event(struct world_event event)
{
    size_t i = heap_count++;

    if (heap_count > heap_room) {
        heap_room = heap_room == 0 ? 1024 : heap_room * 2;
        heap = world_grow(heap, heap_room * sizeof *heap);
    }
    heap[i] = event;
    while (i > 0 && event_before(&heap[i], &heap[(i - 1) / 2])) {
        swap_events(i, (i - 1) / 2);
        i = (i - 1) / 2;
    }
}

void world_after(uint64_t delay_ms, struct node *node, world_run run, void *data)
{
    push_event((struct world_event){
        .at_ms = world.now_ms + delay_ms,
        .order = ++heap_order,
        .run = run,
        .node = node,
        .life = node == NULL ? 0 : node->life,
        .data = data,
    });
}

void world_postpone(const struct world_event *event, uint64_t at_ms)
{
    struct world_event later = *event;

    later.at_ms = at_ms;
    push_event(later);
}

static struct world_event pop_event(void)
{
    struct world_event first = heap[0];
    size_t i = 0;

    heap[0] = heap[--heap_count];
    for (;;) {
        size_t child = 2 * i + 1;

        if (child >= heap_count) {
            return first;
        }
        if (child + 1 < heap_count && event_before(&heap[child + 1], &heap[child])) {
            child++;
        }
        if (!event_before(&heap[child], &heap[i])) {
            return first;
        }
        swap_events(i, child);
        i = child;
    }
}

bool world_next_event(struct world_event *ret_event)
{
    while (heap_count > 0) {
        struct world_event event = pop_event();

        world.now_ms = event.at_ms;
        if (event.node == NULL ||
            (event.node->state == NODE_UP && event.node->life == event.life)) {
            *ret_event = event;
            return true;
        }
    }
    return false;
}

_Noreturn void world_kill_current(const char *why, bool fatal)
{
    QH_ASSERT(world.current != NULL);
    (void)snprintf(world.death_why, sizeof world.death_why, "%s", why);
    world.death_fatal = fatal;
    longjmp(world.escape, 1);
}

static void __attribute__((format(printf, 2, 0)))
end_run(const char *kind, const char *format, va_list args)
{
    int length = snprintf(world.result->why, sizeof world.result->why, "%s ", kind);

    (void)vsnprintf(world.result->why + length, sizeof world.result->why - (size_t)length, format,
                    args);
    world.result->virtual_ms = world.now_ms;
    world_trace("%s", world.result->why);
    (void)fflush(stdout);
}

_Noreturn void world_violation(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    end_run("violation:", format, args);
    va_end(args);
    _exit(WORLD_EXIT_VIOLATION);
}

_Noreturn void world_stuck(const char *format, ...)
{
    va_list args;

    if (world.may_refuse != NULL && world.may_refuse()) {
        world_trace("ok: a doubt lasts");
        world.result->virtual_ms = world.now_ms;
        (void)fflush(stdout);
        _exit(WORLD_EXIT_OK);
    }
    va_start(args, format);
    end_run("stuck:", format, args);
    va_end(args);
    _exit(WORLD_EXIT_STUCK);
}

void world_trace(const char *format, ...)
{
    va_list args;

    if (!world.trace) {
        return;
    }
    (void)printf("%9llu ", (unsigned long long)world.now_ms);
    va_start(args, format);
    (void)vprintf(format, args);
    va_end(args);
    (void)putchar('\n');
}
