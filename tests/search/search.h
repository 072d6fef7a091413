/* Searches for sequences of moves with which one person reaches what a policy forbids. The work is
 * bounded by counts and never by time, so each run does the same. */
#ifndef QH_TESTS_SEARCH_SEARCH_H
#define QH_TESTS_SEARCH_SEARCH_H

#include "tests/search/moves.h"
#include "tests/search/oracle.h"

#define SEARCH_DEPTH_MAX 6u
#define SEARCH_WALK_LENGTH 24u
#define SEARCH_WHOLE_DEPTH 2u /* no budget cuts the search before this depth */

struct sequence {
    uint8_t length;
    uint8_t moves[SEARCH_WALK_LENGTH]; /* indexes of the world's moves */
};

struct search {
    struct state start;
    const struct moves *moves;

    /* The results */
    unsigned reached;                     /* all harms that were seen */
    struct sequence shortest[HARM_COUNT]; /* for each of them */
    bool made[MOVES_MAX];                 /* the node has accepted the move at least once */
    uint64_t move_count;                  /* moves that were tried */
    unsigned state_count, expanded_count; /* states that were seen, and that had all moves tried */
    unsigned whole_depth;                 /* all sequences up to this length were tried */
};

/* Try all sequences of up to @depth moves, the shorter ones first. A refused move ends a sequence.
 * If that would expand more than @states_max states, the last level gets an even sample. */
void search_breadth_first(struct search *search, unsigned depth, unsigned states_max);

/* Try @count random sequences. Here refused moves stay in the sequence, with the approvals that
 * they have asked for and the wrong PINs that they have counted. */
void search_walk(struct search *search, uint64_t seed, unsigned count);

/* Print the moves of @sequence in words, with their results. */
void search_tell(struct search *search, const struct sequence *sequence);

#endif
