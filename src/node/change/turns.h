/* Lets the changes for one key take turns. They all compare the same record, so only one of those
 * that are proposed together could succeed, and N of them would fill the log with N * N refusals.
 * The change that is proposed has the turn, and the others wait behind it in the order of arrival.
 *
 * Thread: control. */
#ifndef QH_NODE_CHANGE_TURNS_H
#define QH_NODE_CHANGE_TURNS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "hsm/object.h"

#define TURNS_WAITING_MAX 4096u /* behind one change */
#define TURN_SPARE_COMMITS 2u   /* a change that has waited needs time for so many commits */

STAILQ_HEAD(turn_line, turn);

/* The owner sets @key and @data, and all other fields to zero. */
struct turn {
    uint8_t key[OBJECT_ID_SIZE];
    void *data;
    uint64_t commit_ms; /* of the last proposal for its key that was decided since it came, or 0 */

    STAILQ_ENTRY(turn) in_line;
    /* While it has the turn: */
    LIST_ENTRY(turn) in_turns;
    uint64_t begun_ms;
    struct turn_line behind;
    unsigned behind_count;
};

/* All zero at first. */
struct turns {
    LIST_HEAD(, turn) proposed;
};

enum turn_wait { TURN_FREE, TURN_WAITS, TURN_LINE_FULL };

/* Put @turn in line, if another one with its key has the turn. */
enum turn_wait turns_wait(struct turns *turns, struct turn *turn);
/* The change was proposed, after turns_wait() gave TURN_FREE. */
void turns_begin(struct turns *turns, struct turn *turn, uint64_t now_ms);
/* The proposal has ended. If the cluster has @decided it, its time is noted for those that wait.
 * They are appended to @ret_line, which must go to turns_pass(). */
void turns_end(struct turn *turn, bool decided, uint64_t now_ms, struct turn_line *ret_line);
/* Call @go for each of @line until one has the turn. The others then wait behind that one. */
void turns_pass(struct turns *turns, struct turn_line *line, void (*go)(struct turn *turn));
/* Call @leaves for each that waits. If it returns true, that one is out of line and may be freed.
 */
void turns_sift(struct turns *turns, bool (*leaves)(struct turn *turn));

#endif
