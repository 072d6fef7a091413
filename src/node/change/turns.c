/* The lines of changes that wait for their turn. */
#include "node/change/turns.h"

#include <string.h>

#include "base/assert.h"

static struct turn *find_proposed(const struct turns *turns, const struct turn *like)
{
    struct turn *turn;

    LIST_FOREACH(turn, &turns->proposed, in_turns)
    {
        if (memcmp(turn->key, like->key, sizeof turn->key) == 0) {
            return turn;
        }
    }
    return NULL;
}

static struct turn *take_first(struct turn_line *line)
{
    struct turn *turn = STAILQ_FIRST(line);

    if (turn != NULL) {
        STAILQ_REMOVE_HEAD(line, in_line);
    }
    return turn;
}

static void put_behind(struct turn *proposed, struct turn *turn)
{
    STAILQ_INSERT_TAIL(&proposed->behind, turn, in_line);
    proposed->behind_count++;
}

enum turn_wait turns_wait(struct turns *turns, struct turn *turn)
{
    struct turn *proposed = find_proposed(turns, turn);

    if (proposed == NULL) {
        return TURN_FREE;
    }
    if (proposed->behind_count >= TURNS_WAITING_MAX) {
        return TURN_LINE_FULL;
    }
    put_behind(proposed, turn);
    return TURN_WAITS;
}

void turns_begin(struct turns *turns, struct turn *turn, uint64_t now_ms)
{
    QH_ASSERT(find_proposed(turns, turn) == NULL);
    turn->begun_ms = now_ms;
    STAILQ_INIT(&turn->behind);
    turn->behind_count = 0;
    LIST_INSERT_HEAD(&turns->proposed, turn, in_turns);
}

void turns_end(struct turn *turn, bool decided, uint64_t now_ms, struct turn_line *ret_line)
{
    struct turn *waiting;

    LIST_REMOVE(turn, in_turns);
    if (decided) {
        turn->commit_ms = now_ms - turn->begun_ms;
        STAILQ_FOREACH(waiting, &turn->behind, in_line)
        {
            waiting->commit_ms = turn->commit_ms;
        }
    }
    STAILQ_CONCAT(ret_line, &turn->behind);
}

void turns_pass(struct turns *turns, struct turn_line *line, void (*go)(struct turn *turn))
{
    struct turn *proposed = NULL, *turn;

    while ((turn = take_first(line)) != NULL) {
        proposed = proposed != NULL ? proposed : find_proposed(turns, turn);
        if (proposed != NULL) {
            put_behind(proposed, turn);
        } else {
            go(turn);
        }
    }
}

void turns_sift(struct turns *turns, bool (*leaves)(struct turn *turn))
{
    struct turn *proposed;

    LIST_FOREACH(proposed, &turns->proposed, in_turns)
    {
        struct turn_line line = STAILQ_HEAD_INITIALIZER(line);
        struct turn *turn;

        STAILQ_CONCAT(&line, &proposed->behind);
        proposed->behind_count = 0;
        while ((turn = take_first(&line)) != NULL) {
            if (!leaves(turn)) {
                put_behind(proposed, turn);
            }
        }
    }
}
