/* Which channel a call uses. */
#include "client/net/pool.h"

#include <string.h>

#include "base/assert.h"

bool pool_is_aged(struct shared_channel *shared, uint64_t now_ms)
{
    return now_ms >= shared_channel_note(shared)->opened_ms + POOL_AGED_MS;
}

static bool is_fit(struct shared_channel *shared, const struct pool_wish *wish, uint64_t now_ms)
{
    return (wish->certificate == NULL ||
            channel_certificate(shared_channel_channel(shared)) == wish->certificate) &&
           !shared_channel_note(shared)->alone && !(wish->young && pool_is_aged(shared, now_ms));
}

static unsigned calls_under_way(const struct pool *pool)
{
    unsigned count = 0;

    for (size_t i = 0; i < pool->count; i++) {
        count += shared_channel_note(pool->list[i])->calls;
    }
    return count;
}

/* Is @left better than @right? For @empty, a channel with fewer calls is better. Otherwise the
 * fullest channel with room is best. Among equals, the last one that was used is best. */
static bool is_better(const struct shared_channel_note *left,
                      const struct shared_channel_note *right, bool empty)
{
    if (left->calls != right->calls) {
        bool left_full = left->calls >= POOL_CALLS_MAX, right_full = right->calls >= POOL_CALLS_MAX;

        return empty || (left_full && right_full) ? left->calls < right->calls
               : left_full != right_full          ? right_full
                                                  : left->calls > right->calls;
    }
    return left->since_ms > right->since_ms;
}

struct shared_channel *pool_take(struct pool *pool, const struct pool_wish *wish, uint64_t now_ms,
                                 bool *ret_fresh)
{
    bool empty = wish->alone || calls_under_way(pool) < POOL_UNSHARED;
    unsigned room = wish->crowd && !wish->alone ? POOL_CROWD_MAX : empty ? 1u : POOL_CALLS_MAX;
    struct shared_channel *best = NULL;
    struct shared_channel_note *note;

    for (size_t i = 0; i < pool->count; i++) {
        struct shared_channel *shared = pool->list[i];

        if (is_fit(shared, wish, now_ms) &&
            (best == NULL || is_better(shared_channel_note(shared), shared_channel_note(best),
                                       empty || wish->spread))) {
            best = shared;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    note = shared_channel_note(best);
    if (note->calls >= room && pool->count < POOL_MAX) {
        return NULL;
    }
    *ret_fresh = note->calls > 0 || now_ms < note->since_ms + POOL_FRESH_MS;
    note->alone = wish->alone && note->calls == 0;
    note->calls++;
    return best;
}

struct shared_channel *pool_add(struct pool *pool, struct shared_channel *shared, unsigned calls,
                                bool alone, uint64_t now_ms)
{
    struct shared_channel_note *note = shared_channel_note(shared);

    *note = (struct shared_channel_note){
        .calls = calls, .since_ms = now_ms, .opened_ms = now_ms, .alone = alone};
    if (pool->count == POOL_MAX) {
        return calls == 0 ? shared : NULL;
    }
    note->listed = true;
    pool->list[pool->count++] = shared;
    return NULL;
}

struct shared_channel *pool_leave(struct shared_channel *shared, uint64_t now_ms)
{
    struct shared_channel_note *note = shared_channel_note(shared);

    QH_ASSERT(note->calls > 0);
    note->since_ms = now_ms;
    note->alone = false;
    return --note->calls == 0 && !note->listed ? shared : NULL;
}

struct shared_channel *pool_drop(struct pool *pool, struct shared_channel *shared)
{
    struct shared_channel_note *note = shared_channel_note(shared);

    for (size_t i = 0; i < pool->count; i++) {
        if (pool->list[i] == shared) {
            pool->count--;
            memmove(&pool->list[i], &pool->list[i + 1], (pool->count - i) * sizeof shared);
            note->listed = false;
            return note->calls == 0 ? shared : NULL;
        }
    }
    return NULL;
}

size_t pool_drop_quiet(struct pool *pool, uint64_t quiet_ms, uint64_t now_ms,
                       struct shared_channel *ret_unused[POOL_MAX])
{
    size_t count = 0;

    for (size_t i = pool->count; i-- > 0;) {
        struct shared_channel *shared = pool->list[i];

        if (pool_is_aged(shared, now_ms) && shared_channel_note(shared)->since_ms <= quiet_ms &&
            pool_drop(pool, shared) != NULL) {
            ret_unused[count++] = shared;
        }
    }
    return count;
}

static struct shared_channel *drop_idle(struct pool *pool, uint64_t now_ms, unsigned idle_ms)
{
    for (size_t i = 0; i < pool->count; i++) {
        const struct shared_channel_note *note = shared_channel_note(pool->list[i]);

        if (note->calls == 0 && now_ms >= note->since_ms + idle_ms) {
            return pool_drop(pool, pool->list[i]);
        }
    }
    return NULL;
}

struct shared_channel *pool_expire(struct pool *pool, uint64_t now_ms, size_t keep)
{
    return pool->count > keep ? drop_idle(pool, now_ms, POOL_IDLE_MS) : NULL;
}

struct shared_channel *pool_expire_stale(struct pool *pool, uint64_t now_ms)
{
    return drop_idle(pool, now_ms, POOL_STALE_MS);
}

void pool_forget(struct pool *pool)
{
    pool->count = 0;
}
