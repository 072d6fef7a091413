/* Conducts the faults after which nodes join anew: replace, recover and restore. A node joins with
 * the role of its configuration, and then gets back the vote that it had, or loses it again.
 * Failures are explained on standard error. Thread: one. */
#ifndef QH_CHAOS_REBUILD_H
#define QH_CHAOS_REBUILD_H

#include "chaos/conduct_types.h"
#include "chaos/contact.h"
#include "chaos/judge.h"

/* Let a new node join in the place of @contact's, whose agent has begun the fault replace. @before
 * is the cluster before that. */
bool rebuild_node(const struct plan *plan, const struct judge_state *before,
                  struct contact *contact);

/* Run the fault recover or restore, whose target is one node. If *ret_begin_ms is set, the cluster
 * may have lost changes, but none that it has acknowledged before that time. */
enum conduct_result rebuild_cluster(const struct conduct *conduct, const struct fault *fault,
                                    uint64_t *ret_begin_ms);

#endif
