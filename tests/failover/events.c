/* Keeps the events in a binary heap. See events.h. */
#include "tests/failover/events.h"

#include <stdbool.h>
#include <stdlib.h>

#include "base/assert.h"

#define CLOCK_START_MS 1000000u

struct event {
    uint64_t at_us, number;
    void (*run)(void *data);
    void *data;
};

struct block {
    struct block *next;
    max_align_t content[];
};

static struct simulation {
    struct event *heap;
    size_t count, room;
    uint64_t now_us, added;
    unsigned short random[3];
    struct block *blocks;
} all;

static bool is_earlier(const struct event *left, const struct event *right)
{
    return left->at_us != right->at_us ? left->at_us < right->at_us : left->number < right->number;
}

void events_begin(uint64_t seed)
{
    uint64_t mixed = (seed + 1u) * UINT64_C(0x9e3779b97f4a7c15);

    for (unsigned i = 0; i < 3; i++) {
        all.random[i] = (unsigned short)(mixed >> (16u * (i + 1u)));
    }
}

void events_add(uint64_t at_us, void (*run)(void *data), void *data)
{
    struct event event = {at_us, all.added++, run, data};
    size_t i = all.count++;

    QH_ASSERT(at_us >= all.now_us);
    if (all.count > all.room) {
        all.room = 2u * all.count;
        all.heap = realloc(all.heap, all.room * sizeof event);
        QH_ASSERT(all.heap != NULL);
    }
    for (; i > 0 && is_earlier(&event, &all.heap[(i - 1) / 2]); i = (i - 1) / 2) {
        all.heap[i] = all.heap[(i - 1) / 2];
    }
    all.heap[i] = event;
}

static struct event take_first(void)
{
    struct event first = all.heap[0], last = all.heap[--all.count];
    size_t i = 0;

    for (size_t child = 1; child < all.count; i = child, child = 2 * i + 1) {
        if (child + 1 < all.count && is_earlier(&all.heap[child + 1], &all.heap[child])) {
            child++;
        }
        if (!is_earlier(&all.heap[child], &last)) {
            break;
        }
        all.heap[i] = all.heap[child];
    }
    all.heap[i] = last;
    return first;
}

void events_run(uint64_t until_us)
{
    while (all.count > 0 && all.heap[0].at_us <= until_us) {
        struct event event = take_first();

        all.now_us = event.at_us;
        event.run(event.data);
    }
}

void events_end(void)
{
    while (all.blocks != NULL) {
        struct block *block = all.blocks;

        all.blocks = block->next;
        free(block);
    }
    free(all.heap);
    all = (struct simulation){0};
}

uint64_t events_now_us(void)
{
    return all.now_us;
}

uint64_t events_clock_ms(void)
{
    return CLOCK_START_MS + all.now_us / EVENTS_MS;
}

uint64_t events_draw(uint64_t count)
{
    return (uint64_t)(erand48(all.random) * (double)count);
}

void *events_allocate(size_t size)
{
    struct block *block = calloc(1, sizeof *block + size);

    QH_ASSERT(block != NULL);
    block->next = all.blocks;
    all.blocks = block;
    return block->content;
}
