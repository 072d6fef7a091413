/* Enforces the rule so-reset, which separates the duties of the security officer from those of a
 * partition's officer. The gate judges the writes of a change, not its operation. While a partition
 * has the rule, the security officer must send the recovery secret (Request.recovery) to
 *
 *   - change a PIN of the partition, or add, change or remove one of its users,
 *   - lift the rule,
 *   - replace the recovery secret, also while the partition is in the trash, unless the secret
 *     of a reseal is not handed out yet (hsm/reseal/custody.h),
 *   - bring the partition back from older records after it was removed for good. The record
 *     y/<partition id> remembers that it had the rule.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CHANGE_DUTIES_H
#define QH_NODE_CHANGE_DUTIES_H

#include "node/control/change_list.h"
#include "node/request/request.h"

/* Judge the change that was just built, and add what keeps the judgement true.
 * Errors: QH_EPERM (the secret is missing or wrong), QH_EREFUSED and QH_EUNSUPPORTED (the rule
 *         cannot be set yet), each with a static detail; those of record_open(). */
QH_RESULT duties_gate(const struct request *request, const struct store *store,
                      struct change_list *list, const char **ret_detail);

/* Check that @secret is the cluster's present recovery secret.
 * Errors: QH_EREFUSED (the cluster has none), QH_EPERM, each with a static detail. */
QH_RESULT duties_check_recovery(const struct directory *directory, const struct secret *secret,
                                const char **ret_detail);

#endif
