/* Replaces a node with a new node that has an empty data directory, as after the loss of a disk.
 * The old data is kept next to that directory until the new node has joined. Thread: one. */
#ifndef QH_CHAOS_REPLACE_H
#define QH_CHAOS_REPLACE_H

#include "chaos/site.h"

/* These functions check, begin and end a fault as in act.h. replace_end() restores the old data if
 * no new node has joined. */
QH_RESULT replace_check(struct site *site);
QH_RESULT replace_begin(struct site *site);
QH_RESULT replace_end(struct site *site);

/* Begin the fault restore, which keeps its backup next to the data until replace_end(). */
QH_RESULT replace_back_up(struct site *site);

/* Start the new node, let it join with @token, and delete the old data. The faults recover and
 * restore make the node the only member instead (agent.h). Errors: QH_ESYSTEM. */
QH_RESULT replace_join(struct site *site, const char *token);

#endif
