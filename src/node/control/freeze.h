/* Keeps a frozen cluster from making changes that the restore of its last backup would undo.
 *
 * The cluster is frozen while the record c/freeze exists. A transaction is *lasting* if it alters a
 * record that the owner would miss after a restore. hsm/record_kinds.h tells which records these
 * are. Each lasting transaction compares c/freeze, so the store refuses one that any node
 * built before the freeze.
 *
 * A few lasting requests cannot wait, above all those with which officers regain the access that
 * they need to lift the freeze. They pass, and write c/freeze again.
 *
 * Invariant: while c/freeze exists, no lasting transaction is newer than its mod_revision. A backup
 * of that or a later revision is therefore complete.
 *
 * The refusal is QH_EREFUSED with DETAIL_REASON_FROZEN. Clients of all releases take that error as
 * final, and do not blame the node. Thread: control. */
#ifndef QH_NODE_CONTROL_FREEZE_H
#define QH_NODE_CONTROL_FREEZE_H

#include "node/control/change_list.h"

/* Return the mod_revision of c/freeze, or 0 if the cluster is not frozen. */
uint64_t freeze_revision(const struct store *store);

/* Judge the writes of @list, and add the compare. @request is NULL for a change of the node itself.
 * With a request, call this inside view_enter(). Errors: QH_EREFUSED, with *ret_detail. */
QH_RESULT freeze_gate(const struct request *request, const struct store *store,
                      struct change_list *list, const char **ret_detail);

/* Refuse a lasting change early, before it has cost work or an approval.
 * Errors: QH_EREFUSED, with *ret_detail. */
QH_RESULT freeze_check(const struct store *store, const char **ret_detail);

#endif
