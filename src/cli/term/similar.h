/* Finds the name that a mistyped word probably means. Thread: any. */
#ifndef QH_CLI_TERM_SIMILAR_H
#define QH_CLI_TERM_SIMILAR_H

#include <stdbool.h>
#include <stddef.h>

#define SIMILAR_LENGTH_MAX 32u /* A longer word is similar to nothing. */

/* A search. Set @typed and @length, and leave the other fields zero. */
struct similar {
    const char *typed;
    size_t length;
    const char *best; /* NULL: no name was similar */
    unsigned distance;
};

/* Make @name, which is not copied, the best name if it is similar and nearer than the names before.
 * A name is similar if one wrong, missing, extra or swapped letter separates it from the word, or
 * two in a word of six letters or more. It is also similar if one begins with three or more letters
 * that are the whole of the other. Case does not matter. Returns true if @name is now the best. */
bool similar_offer(struct similar *similar, const char *name);

/* Return true if the @length characters at @word are one of the blank-separated @words. */
bool similar_is_among(const char *word, size_t length, const char *words);

#endif
