/* Decides which build a host gets, and whether that build can serve the cluster.
 *
 * A package states the newest format version that it reads. Those of 3531b0ce and earlier do not,
 * so the format that a node of their version has reported counts instead. The job remembers it
 * after the last such node is gone. Pure. Thread: one. */
#ifndef QH_CLI_DEPLOY_BUILDS_BUILDS_H
#define QH_CLI_DEPLOY_BUILDS_BUILDS_H

#include "cli/deploy/plan.h"

#define DEPLOY_BUILDS_MAX 32u /* that a job remembers */

/* The newest format that the build @version reads, or 0 if that is not known. */
unsigned deploy_builds_format(const struct deploy_world *world, const char *version);

/* Add the builds that run now to job->builds. */
void deploy_builds_remember(const struct deploy_world *world, struct deploy_job *job);

/* Returns false if the plan must first know which format the packages state. */
bool deploy_builds_known(struct deploy_plan *plan);

/* Does the host @index, whose node is or becomes empty, get the packages? */
bool deploy_builds_installs(const struct deploy_plan *plan, unsigned index);

/* Returns false, and the reason, if the host must not have the build that @step gives or leaves it.
 */
bool deploy_builds_fit(const struct deploy_plan *plan, const struct deploy_step *step,
                       char ret_why[DEPLOY_NOTE_ROOM]);

/* Does the operator want the format to be held, or is it held? */
bool deploy_builds_holds(const struct deploy_plan *plan);

/* Add the step that holds it, unless it is held. */
void deploy_builds_plan_hold(struct deploy_plan *plan);

/* Could an upgrade to the packages move the cluster to a newer format? */
bool deploy_builds_may_move(const struct deploy_plan *plan);

/* Note whether the older packages will still work after that upgrade. */
void deploy_builds_note_way_back(struct deploy_plan *plan);

#endif
