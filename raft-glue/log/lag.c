/* Follows the distance between this node's log and the leader's. */
#include "raft-glue/log/lag.h"

#define ENTRY_SIZE_GUESS 1024u /* until entries have arrived */
#define ENTRY_SIZE_GUESS_MAX 16384u
#define RATE_IDLE_MS 10000u /* On a slow link, a large entry takes longer than LAG_RATE_MS. */

static uint64_t excess(uint64_t value, uint64_t base)
{
    return value > base ? value - base : 0;
}

static bool is_far(const struct lag_sample *sample)
{
    return sample->last_index == 0 || sample->snapshot_index > sample->applied_index ||
           excess(sample->leader_commit, sample->last_index) > LAG_ENTRIES_MAX;
}

static void set_mark(struct lag *lag, const struct lag_sample *sample)
{
    lag->mark = sample->leader_commit;
    lag->mark_ms = sample->now_ms;
}

static bool falls_behind(struct lag *lag, const struct lag_sample *sample)
{
    if (sample->last_index >= lag->mark || !sample->following) {
        set_mark(lag, sample);
    }
    if (!sample->following) {
        return !sample->joined && !sample->leading;
    }
    return is_far(sample) || (sample->last_index < lag->mark &&
                              (!sample->joined || sample->now_ms - lag->mark_ms >= LAG_MS));
}

static bool has_caught_up(struct lag *lag, const struct lag_sample *sample)
{
    bool in_time = lag->mark != 0 && sample->now_ms - lag->mark_ms < LAG_MS;

    if (sample->leading) {
        return true;
    }
    if (!sample->following) {
        return sample->joined && sample->now_ms - lag->leader_ms >= LAG_LEADERLESS_MS;
    }
    if (sample->applied_index < lag->mark) {
        return false;
    }
    set_mark(lag, sample);
    return !is_far(sample) && lag->mark != 0 && (in_time || sample->applied_index >= lag->mark);
}

/* Returns the bytes that have arrived since the last sample. */
static uint64_t count_arrivals(struct lag *lag, const struct lag_sample *sample)
{
    const struct lag_sample *last = &lag->last;
    uint64_t log_size = sample->log_size - last->log_size;
    uint64_t part_size =
        excess(sample->snapshot_received,
               sample->snapshot_index == last->snapshot_index ? last->snapshot_received : 0);

    /* The index also grows when a snapshot is installed. */
    if (log_size > 0 && last->applied_index >= sample->snapshot_index) {
        lag->entries += excess(sample->applied_index, last->applied_index);
        lag->entries_size += log_size;
    }
    lag->done_size += log_size + part_size;
    if (log_size + part_size > 0 || sample->applied_index > last->applied_index ||
        sample->arriving_size > last->arriving_size) {
        lag->moved_ms = sample->now_ms;
    }
    return log_size + part_size;
}

/* The size of the missing entries is unknown, so they count like those that have arrived. Before
 * the first one, they count like those that made the snapshot. */
static uint64_t entry_size(const struct lag *lag, const struct lag_sample *sample)
{
    uint64_t size = sample->snapshot_index > 0 ? sample->snapshot_size / sample->snapshot_index : 0;

    if (lag->entries > 0) {
        return lag->entries_size / lag->entries;
    }
    return size < ENTRY_SIZE_GUESS       ? ENTRY_SIZE_GUESS
           : size < ENTRY_SIZE_GUESS_MAX ? size
                                         : ENTRY_SIZE_GUESS_MAX;
}

static uint64_t size_left(const struct lag *lag, const struct lag_sample *sample)
{
    uint64_t from =
        sample->snapshot_index > sample->last_index ? sample->snapshot_index : sample->last_index;
    uint64_t entries = excess(sample->leader_commit, from);

    return sample->snapshot_size - sample->snapshot_received +
           (entries < UINT32_MAX ? entries : UINT32_MAX) * entry_size(lag, sample);
}

/* The first measurements include the time to connect and TCP's slow start. They are discarded until
 * one is at most 1.5 times the one before. */
static void measure_rate(struct lag *lag, uint64_t now_ms)
{
    uint64_t elapsed_ms = now_ms - lag->rated_ms;
    uint64_t rate;

    if (elapsed_ms < (lag->done_size > lag->rated_size ? LAG_RATE_MS : RATE_IDLE_MS)) {
        return;
    }
    rate = (lag->done_size - lag->rated_size) * 1000 / elapsed_ms;
    if (lag->steady) {
        lag->rate = (3 * lag->rate + rate) / 4;
    } else {
        lag->steady = rate > 0 && rate <= lag->rate + lag->rate / 2;
        lag->rate = rate > lag->rate ? rate : (lag->rate + rate) / 2;
    }
    lag->rated_size = lag->done_size;
    lag->rated_ms = now_ms;
}

/* The @arrived bytes count as their share of the rest. If the rest proves to be larger than it
 * seemed, the progress therefore slows down and does not go back. */
static void estimate(struct lag *lag, const struct lag_sample *sample, uint64_t arrived)
{
    uint64_t left = size_left(lag, sample);
    uint64_t left_s;

    measure_rate(lag, sample->now_ms);
    lag->done_share += (1 - lag->done_share) * (double)arrived / (double)(arrived + left + 1);
    lag->percent = lag->done_share < 0.99 ? (unsigned)(100 * lag->done_share) : 99;
    left_s = lag->steady && lag->rate > 0 ? left / lag->rate + 1 : 0;
    lag->left_s = left_s < UINT32_MAX ? (uint32_t)left_s : 0;
}

void lag_look(struct lag *lag, const struct lag_sample *sample)
{
    if (!lag->behind && falls_behind(lag, sample)) {
        *lag = (struct lag){.behind = true, .moved_ms = sample->now_ms, .rated_ms = sample->now_ms};
        set_mark(lag, sample);
    } else if (lag->behind && has_caught_up(lag, sample)) {
        *lag = (struct lag){0};
    } else if (lag->behind) {
        estimate(lag, sample, count_arrivals(lag, sample));
    }
    if (sample->following) {
        lag->leader_ms = sample->now_ms;
    }
    lag->last = *sample;
}
