/* Counts the changes that a stopped node has, and that a recovered or restored cluster lacks. It
 * needs no key, because the keys of records tell their kinds.
 *
 * The histories part at a *fork*, which the cluster's audit trail names. For a restore it is the
 * backup's revision. For a recovery it is the survivor's last entry: an entry with a higher term or
 * index is not in the survivor's log. By Raft's log matching, the survivor has all other entries
 * if one of them has its last term. If this log ends before that term, the survivor has all that
 * this node can have seen committed. Only a log that skips the term may have parted earlier.
 *
 * Thread: any. */
#ifndef QH_NODE_RECOVERY_DIVERGENCE_H
#define QH_NODE_RECOVERY_DIVERGENCE_H

#include "base/err.h"

/* Print a JSON object about the data directory @dir. @fork is "TERM:INDEX" or "REVISION".
 *   "kinds"      for each kind of record its "name", and how many were "made", "changed", "removed"
 *   "complete"   false if there may be more changes
 *   "committed"  true if the node knew that a majority had all counted changes
 * Errors: QH_EINVAL (@fork), and those of identity_load(), datadir_lock() and datadir_load_store();
 *   logged. */
QH_RESULT divergence_show(const char *dir, const char *fork);

#endif
