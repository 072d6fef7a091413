/* Shows findings, notices and the conditions of nodes, in the same form for `cluster status`,
 * `cluster check` and `node status`. Thread: one. */
#ifndef QH_CLI_STATUS_FAULTS_H
#define QH_CLI_STATUS_FAULTS_H

#include "cli/term/output.h"
#include "health/notices.h"
#include "health/verdict.h"
#include "proto/quadhsm.pb-c.h"

const char *faults_level_name(enum finding_level level); /* "WARNING" */
enum output_style faults_level_style(enum finding_level level);

/* Owns: the caller owns each result. */
json_t *faults_json(const struct facts *facts, const struct findings *findings);
json_t *faults_gateways_json(const struct facts *facts);            /* @facts may be NULL */
json_t *faults_master_key_json(const struct facts_master_key *key); /* null if it is not known */
/* Returns JSON's null if the node's condition is not known. */
json_t *faults_condition_json(const struct facts *facts, const struct facts_node *node);

/* Returns the array of the notices that the status has. Owns: json_decref(). */
json_t *faults_notices_json(const struct facts *facts);
/* Returns a sink that appends further notices to @array. */
struct notices_sink faults_notices_sink(json_t *array);
/* Prints nothing with --json. */
void faults_print_notices(const json_t *notices, const struct output *output);

/* Print a line for each fault that a node reports about itself. */
void faults_print_node(const Quadhsm__NodeState *state, const struct output *output);
/* Add these faults to @object, as "condition" and "findings". Returns @object. */
json_t *faults_add_node_json(const Quadhsm__NodeState *state, json_t *object);

#endif
