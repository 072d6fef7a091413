/* Moves the data of a node that its cluster has left behind out of the way, and finds out whether
 * that data has changes which the cluster lacks. Thread: one. */
#ifndef QH_CLI_DEPLOY_OLD_DATA_H
#define QH_CLI_DEPLOY_OLD_DATA_H

#include "cli/deploy/session.h"

/* Stop the node of the host @index, and move its data and its configuration aside. Key files stay
 * where they are (scripts/lib/old_data.sh). Nothing is deleted or overwritten. After an
 * interruption the host still shows the former node, and a second call finishes the work.
 * The host then needs deploy_start() with a new configuration, and deploy_join().
 * The report has "host", "folder", "lacking" (true, false, or null if that cannot be told) and
 * "text" for people, which is also stored in the folder.
 * The cluster must have a majority, and the officer's login must be known. Returns an exit status.
 * Owns: json_decref(). */
int deploy_old_data_set_aside(struct deploy *deploy, unsigned index, json_t **ret_report);

#endif
