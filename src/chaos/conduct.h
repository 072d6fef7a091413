/* Runs faults on a cluster. For each fault it asks the cluster how many nodes it can lose, tells
 * the agents of all targeted hosts to begin at the same moment, sends them heartbeats until the
 * fault has ended, and logs the fault. Thread: one. */
#ifndef QH_CHAOS_CONDUCT_H
#define QH_CHAOS_CONDUCT_H

#include <stdbool.h>

#include "chaos/conduct_types.h"

/* Run one fault from beginning to end, and print its progress. */
enum conduct_result conduct_fault(const struct conduct *conduct, const struct fault *fault);

/* Run all faults of the plan, then its random rounds. No further fault begins after a recorded
 * client has exited. */
enum conduct_result conduct_plan(const struct conduct *conduct, unsigned seed);

/* Print the state of the cluster and of every host. Returns false if the cluster or a host does not
 * answer, if changes wait, or if the cluster's name differs from the plan. */
bool conduct_check(const struct plan *plan);

/* Undo the faults that remain on @target, or on all hosts if @target is NULL. Only faults of @kind
 * are undone unless @every_kind is set. A role means the faults that were begun with this role as
 * their target. Returns false if a fault may remain. */
bool conduct_undo(const struct plan *plan, const char *target, bool every_kind,
                  enum fault_kind kind);

#endif
