/* Shows findings and the conditions of nodes, in the same form for `cluster status`, `cluster
 * check` and `node status`. Thread: one. */
#ifndef QH_CLI_STATUS_FAULTS_H
#define QH_CLI_STATUS_FAULTS_H

#include "cli/term/output.h"
#include "health/verdict.h"
#include "proto/quadhsm.pb-c.h"

const char *faults_level_name(enum finding_level level); /* "WARNING" */

/* Owns: the caller owns each result. */
json_t *faults_json(const struct facts *facts, const struct findings *findings);
json_t *faults_gateways_json(const struct facts *facts);            /* @facts may be NULL */
json_t *faults_master_key_json(const struct facts_master_key *key); /* null if it is not known */
/* Returns JSON's null if the node's condition is not known. */
json_t *faults_condition_json(const struct facts *facts, const struct facts_node *node);

/* Print a line for each fault that a node reports about itself. */
void faults_print_node(const Quadhsm__NodeState *state, const struct output *output);
/* Add these faults to @object, as "condition" and "findings". Returns @object. */
json_t *faults_add_node_json(const Quadhsm__NodeState *state, json_t *object);

#endif
