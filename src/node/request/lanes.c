/* Keeps the lanes of a queue in a ring for their turns, and in a hash table by their owners. */
#include "node/request/lanes.h"

#include <stdlib.h>

/* A lane exists while it has requests. */
struct lane {
    uint64_t owner;
    unsigned count;
    unsigned left; /* requests of its long turn */
    TAILQ_HEAD(, request) requests;
    TAILQ_ENTRY(lane) in_ring;
    LIST_ENTRY(lane) in_bucket;
};

static size_t bucket_of(uint64_t owner)
{
    return ((owner * 0x9e3779b97f4a7c15u) >> 32) & (LANES_BUCKETS - 1);
}

static struct lane *find_lane(const struct lanes *lanes, uint64_t owner)
{
    struct lane *lane = LIST_FIRST(&lanes->buckets[bucket_of(owner)]);

    while (lane != NULL && lane->owner != owner) {
        lane = LIST_NEXT(lane, in_bucket);
    }
    return lane;
}

void lanes_init(struct lanes *lanes)
{
    *lanes = (struct lanes){0};
    TAILQ_INIT(&lanes->ring);
}

unsigned lanes_count_of(const struct lanes *lanes, uint64_t owner)
{
    const struct lane *lane = find_lane(lanes, owner);

    return lane != NULL ? lane->count : 0;
}

bool lanes_add(struct lanes *lanes, uint64_t owner, struct request *request)
{
    struct lane *lane = find_lane(lanes, owner);

    if (lane == NULL) {
        lane = malloc(sizeof *lane);
        if (lane == NULL) {
            return false;
        }
        *lane = (struct lane){.owner = owner};
        TAILQ_INIT(&lane->requests);
        TAILQ_INSERT_TAIL(&lanes->ring, lane, in_ring);
        LIST_INSERT_HEAD(&lanes->buckets[bucket_of(owner)], lane, in_bucket);
    }
    request->queued.lane = lane;
    TAILQ_INSERT_TAIL(&lane->requests, request, queued.in_lane);
    lane->count++;
    lanes->count++;
    return true;
}

struct request *lanes_next(const struct lanes *lanes)
{
    const struct lane *lane = TAILQ_FIRST(&lanes->ring);

    return lane != NULL ? TAILQ_FIRST(&lane->requests) : NULL;
}

void lanes_remove(struct lanes *lanes, struct request *request)
{
    struct lane *lane = request->queued.lane;

    TAILQ_REMOVE(&lane->requests, request, queued.in_lane);
    request->queued.lane = NULL;
    lane->count--;
    lanes->count--;
    if (lanes->long_turns) {
        lane->left = lane->left > 0 ? lane->left - 1 : lane->count;
    }
    if (lane->left > 0) {
        return;
    }
    TAILQ_REMOVE(&lanes->ring, lane, in_ring);
    if (lane->count > 0) {
        TAILQ_INSERT_TAIL(&lanes->ring, lane, in_ring);
    } else {
        LIST_REMOVE(lane, in_bucket);
        free(lane);
    }
}
