/* Turns a node's marker into a hold of the format (hsm/formats.h), and notes since when the hold
 * keeps a newer version back. This is part of the job in formats.h.
 *
 * An older cluster cannot take the command for a hold, and a single node would move at its first
 * start. So the owner leaves a marker, which older builds ignore: the file HOLD_MARKER_FILE in the
 * data directory, or HOLD_MARKER_VARIABLE in the environment. Any unlocked data node with a marker
 * writes the hold, whether it leads or not. It does so before it records its abilities, so the
 * hold gets those of the earlier build.
 *
 * When officers end a hold, the record keeps the newest version of that time. A marker counts only
 * for a build beyond that version, so a marker that is left over does not bring the hold back.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_JOBS_HOLD_H
#define QH_NODE_JOBS_HOLD_H

#include "config/node_config.h"
#include "hsm/directory.h"
#include "node/control/job.h"

#define HOLD_MARKER_FILE "hold-format"
#define HOLD_MARKER_VARIABLE "QUADHSM_HOLD_FORMAT"

/* A node looks for its marker once in each run. All zero at first. */
struct hold_marker {
    bool known, found, removed;
};

/* Does the node have a marker now? */
bool hold_has_marker(const struct node_config *config);

/* Is the hold that the node's marker asks for still to be written? */
bool hold_is_due(struct hold_marker *marker, const struct node *node);

/* Remove the marker's file if it has served its purpose. */
void hold_tidy(struct hold_marker *marker, const struct node *node);

/* The hold that begins now. */
struct directory_hold hold_begin(const struct directory *directory);

/* Add the hold that is due, or else the time since which a newer version is ready, to @list.
 * Errors: QH_ENOTFOUND if there is nothing to write now, and those of hold_update_record(). */
QH_RESULT hold_build(struct hold_marker *marker, const struct node *node, struct change_list *list);

/* Add the change of c/format to @list. It keeps the fields that this build does not know.
 * Errors: those of change_update_record(). */
QH_RESULT hold_update_record(struct change_list *list, const struct control *control,
                             unsigned writable, const struct directory_hold *hold);

#endif
