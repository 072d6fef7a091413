/* Keeps secrets that are pasted on a terminal from the shell, which would run them and write them
 * to its history. Thread: one. */
#ifndef QH_CLI_TERM_TYPED_H
#define QH_CLI_TERM_TYPED_H

#include <stdbool.h>

/* A paste may arrive in pieces. A pause of this length ends it. */
#define TYPED_PAUSE_MS 200
#define TYPED_DISCARD_ROUNDS_MAX 1024u /* each takes up to a full input queue */

/* From now on, discard the unread input of @terminal when the process exits, or when a signal ends
 * it that has no other handler. Only the terminal of the last call is guarded. */
void typed_guard(int terminal);

/* Does a whole line or the end of the input arrive before a pause? */
bool typed_has_more(int terminal);

/* Discard all input up to the next pause, also an unfinished line. */
void typed_discard(int terminal);

#endif
