/* `quadhsm partition rules` and `partition policy` show and change what a partition allows. Their
 * options come from the table in hsm/rule.h. Functions that return an int return an exit status.
 * Thread: one. */
#ifndef QH_CLI_PARTITION_RULES_H
#define QH_CLI_PARTITION_RULES_H

#include "cli/core/ask.h"

/* These tables are empty until partition_rules_setup() has filled them. */
extern struct option_spec partition_rules_options[];
extern struct option_spec partition_policy_options[];
void partition_rules_setup(void);

/* The old form `partition policy`, which has its own output. */
extern const struct command partition_policy_command;

int partition_rules_run(struct cli *cli);
int partition_policy_run(struct cli *cli);

/* Give the partition @info the rules of @given, after a login. @token is NULL for the security
 * officer. Owns: as cli_ask(). */
struct rules_given;
int partition_rules_change(struct cli *cli, struct quadhsm_token *token,
                           const Quadhsm__PartitionInfo *info, struct rules_given *given,
                           Quadhsm__Response **ret_answer);

/* Send a request whose answer is a list with one partition. Owns: as cli_ask(). */
int partition_rules_ask(struct cli *cli, struct cli_request request, const char *doing,
                        Quadhsm__Response **ret_answer);
/* Fail unless the partition has these values, which a node of an older build ignores. */
int partition_rules_check_applied(struct cli *cli, const Quadhsm__PartitionInfo *info,
                                  uint32_t max_staleness_s, bool legacy);

#endif
