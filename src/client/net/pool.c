/* Which line a call uses. */
#include "client/net/pool.h"

#include <string.h>

#include "base/assert.h"

static bool is_fit(struct line *line, const struct lines_wish *wish)
{
    return (wish->certificate == NULL ||
            channel_certificate(line_channel(line)) == wish->certificate) &&
           !line_note(line)->alone;
}

static unsigned calls_under_way(const struct lines *lines)
{
    unsigned count = 0;

    for (size_t i = 0; i < lines->count; i++) {
        count += line_note(lines->list[i])->calls;
    }
    return count;
}

/* Is @left better than @right? For @empty, a line with fewer calls is better. Otherwise the fullest
 * line with room is best. Among equals, the last one that was used is best. */
static bool is_better(const struct line_note *left, const struct line_note *right, bool empty)
{
    if (left->calls != right->calls) {
        bool left_full = left->calls >= LINES_CALLS_MAX,
             right_full = right->calls >= LINES_CALLS_MAX;

        return empty || (left_full && right_full) ? left->calls < right->calls
               : left_full != right_full          ? right_full
                                                  : left->calls > right->calls;
    }
    return left->since_ms > right->since_ms;
}

struct line *lines_take(struct lines *lines, const struct lines_wish *wish, uint64_t now_ms,
                        bool *ret_fresh)
{
    bool empty = wish->alone || calls_under_way(lines) < LINES_UNSHARED;
    struct line *best = NULL;
    struct line_note *note;

    for (size_t i = 0; i < lines->count; i++) {
        struct line *line = lines->list[i];

        if (is_fit(line, wish) &&
            (best == NULL || is_better(line_note(line), line_note(best), empty))) {
            best = line;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    note = line_note(best);
    if (note->calls >= (empty ? 1u : LINES_CALLS_MAX) && lines->count < LINES_MAX) {
        return NULL;
    }
    *ret_fresh = note->calls > 0 || now_ms < note->since_ms + LINES_FRESH_MS;
    note->alone = wish->alone && note->calls == 0;
    note->calls++;
    return best;
}

struct line *lines_add(struct lines *lines, struct line *line, unsigned calls, bool alone,
                       uint64_t now_ms)
{
    struct line_note *note = line_note(line);

    *note = (struct line_note){.calls = calls, .since_ms = now_ms, .alone = alone};
    if (lines->count == LINES_MAX) {
        return calls == 0 ? line : NULL;
    }
    note->listed = true;
    lines->list[lines->count++] = line;
    return NULL;
}

struct line *lines_leave(struct line *line, uint64_t now_ms)
{
    struct line_note *note = line_note(line);

    QH_ASSERT(note->calls > 0);
    note->since_ms = now_ms;
    note->alone = false;
    return --note->calls == 0 && !note->listed ? line : NULL;
}

struct line *lines_drop(struct lines *lines, struct line *line)
{
    struct line_note *note = line_note(line);

    for (size_t i = 0; i < lines->count; i++) {
        if (lines->list[i] == line) {
            lines->count--;
            memmove(&lines->list[i], &lines->list[i + 1], (lines->count - i) * sizeof line);
            note->listed = false;
            return note->calls == 0 ? line : NULL;
        }
    }
    return NULL;
}

struct line *lines_expire(struct lines *lines, uint64_t now_ms, size_t keep)
{
    for (size_t i = 0; i < lines->count && lines->count > keep; i++) {
        const struct line_note *note = line_note(lines->list[i]);

        if (note->calls == 0 && now_ms >= note->since_ms + LINES_IDLE_MS) {
            return lines_drop(lines, lines->list[i]);
        }
    }
    return NULL;
}

void lines_forget(struct lines *lines)
{
    lines->count = 0;
}
