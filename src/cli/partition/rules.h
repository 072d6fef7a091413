/* Shows the rules of a partition, and reads them from options. Thread: one. */
#ifndef QH_CLI_PARTITION_RULES_H
#define QH_CLI_PARTITION_RULES_H

#include "cli/core/cli.h"

#define RULES_MECHANISMS_ROOM 128u

/* @rules may be NULL, if there are none. */
json_t *partition_rules_json(const Quadhsm__Rules *rules);
/* Print everything that the partition allows, with the names of the options that change it. */
void partition_rules_print(const struct cli *cli, const Quadhsm__PartitionInfo *info);
/* The number of rules, not counting the policy on export, staleness and old keys. */
int partition_rules_count(const Quadhsm__Rules *rules);

/* Change @rules as the options say. @mechanisms provides the memory for its list. Returns an exit
 * status. If it is not EXIT_DONE, the error was reported. */
int partition_rules_apply(struct cli *cli, Quadhsm__Rules *rules,
                          uint64_t mechanisms[RULES_MECHANISMS_ROOM]);

#endif
