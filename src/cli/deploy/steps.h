/* Describes the steps of a plan, for people and for programs. Thread: one. */
#ifndef QH_CLI_DEPLOY_STEPS_H
#define QH_CLI_DEPLOY_STEPS_H

#include "cli/deploy/plan.h"

const struct deploy_step_type *deploy_step_type(const struct deploy_step *step);
/* "install quadhsm-node 0.1.0". */
void deploy_step_text(const struct deploy_plan *plan, const struct deploy_step *step,
                      char ret_text[DEPLOY_NOTE_ROOM]);
/* The host's name, or "cluster". */
const char *deploy_step_place(const struct deploy_config *config, const struct deploy_step *step);

/* What it means that @plan has no steps. */
const char *deploy_plan_agreement(const struct deploy_plan *plan);
/* Print the size of the cluster, and what it survives. */
void deploy_plan_print_head(const struct deploy_plan *plan, const struct output *output);
/* Print the steps and notes. */
void deploy_plan_print(const struct deploy_plan *plan, const struct output *output);
/* Owns: json_decref(). */
json_t *deploy_plan_json(const struct deploy_plan *plan);

#endif
