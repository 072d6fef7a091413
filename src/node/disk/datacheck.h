/* Checks data directories of stopped nodes, and compares them. This is for `quadhsm node check`. It
 * changes nothing, and needs no key. Thread: any. */
#ifndef QH_NODE_DISK_DATACHECK_H
#define QH_NODE_DISK_DATACHECK_H

#include "base/err.h"

/* Check each directory as a node does before it starts. If all are whole and there are several,
 * compare their records and log entries as of the last log entry that all of them have.
 *
 * If all is well, print a JSON object to standard output: "directories" has a summary of each, in
 * the order of @dirs, and "equal_at" the index of that entry, or 0 for a single directory.
 * Otherwise log what is wrong and what to do.
 * Errors: those of datadir_lock(), identity_load() and datadir_check(); QH_ECORRUPT also if
 *   directories differ; QH_ENOTFOUND also if no index can be compared. */
QH_RESULT datacheck_run(char *const *dirs, unsigned count);

#endif
