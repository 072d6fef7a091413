/* The note that `quadhsm cluster recover` leaves in the data directory. The command has no key, so
 * the node writes the event of the recovery later (node/audit/recovery.h), and then removes the
 * note.
 *
 * The command writes the note before it changes the membership, and may be killed in between. The
 * note therefore counts only on a node that starts as the only voter.
 *
 * Thread: control. */
#ifndef QH_NODE_CONTROL_RECOVERED_H
#define QH_NODE_CONTROL_RECOVERED_H

#include "node/control/control.h"
#include "node/control/recovered_note.h"

/* Write the note into the directory of a stopped node. Errors: those of folder_replace(). */
QH_RESULT recovered_write(const char *dir, const struct recovered_note *note);

/* Read the note, once the replica has started.
 * Errors: those of folder_read(), QH_ECORRUPT; logged with what to do. */
QH_RESULT recovered_load(struct control *control);

/* Return the note, or NULL if there is none. */
const struct recovered_note *recovered_note(const struct control *control);

/* Remove the note, because the audit trail has the recovery. */
void recovered_clear(struct control *control);

#endif
