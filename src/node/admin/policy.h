/* Changes the rules of a partition, and checks who may change them. Every role that may set a rule
 * can make it stricter. Only the security officer can relax it, and the cluster may require the
 * approval of other officers for that (approval/gate.h). Thread: control. */
#ifndef QH_NODE_POLICY_H
#define QH_NODE_POLICY_H

#include "hsm/directory.h"
#include "node/change/change.h"

/* The fields that a request changes. All others stay as they are. */
struct policy_change {
    const Quadhsm__Rules *rules; /* NULL: unchanged */
    uint64_t revision;           /* of the partition that @rules were based on; 0: any */
    bool sets_export, sets_staleness, sets_legacy;
    uint32_t export;          /* quadhsm.Export */
    uint32_t max_staleness_s; /* 0: no limit */
    bool legacy;
};

/* A change_build for @partition. The answer is a list with the partition as it is after the change.
 * A change that the ticket's role may not make is refused in the response.
 * Errors: QH_ECONFLICT (the partition has changed since change->revision), QH_EUNSUPPORTED (older
 *         nodes could not read it), those of role_record_load() and role_record_write(). */
QH_RESULT policy_build(struct request *request, const struct store *store,
                       const struct directory_partition *partition,
                       const struct policy_change *change, struct change_list *list,
                       const char **ret_detail);

#endif
