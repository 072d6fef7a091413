/* Runs quadhsmd on this machine for commands that need libraft, which the command does not have.
 * The node must be stopped. Thread: one. */
#ifndef QH_CLI_CORE_OFFLINE_H
#define QH_CLI_CORE_OFFLINE_H

#include "base/bytes.h"
#include "cli/core/cli.h"

#define OFFLINE_CONFIG "/etc/quadhsm/node.yaml"
/* The options that offline_ask() reads. */
#define OFFLINE_CONFIG_OPTION \
    OPT_TEXT("config", "FILE", "the stopped node's configuration (" OFFLINE_CONFIG ")")
#define OFFLINE_DAEMON_OPTION \
    OPT_TEXT("daemon", "FILE", "the path of quadhsmd, if it is not in PATH or an sbin folder")

/* Before a recovery or restore, warn of the result of generation_clock_behind_s(), also with
 * --json. */
void offline_warn_of_clock(const struct cli *cli, uint64_t behind_s);

/* Do without locked memory where the node of --config does. */
void offline_share_memory_rule(const struct cli *cli);

/* Run quadhsmd with the configuration of --config and with @options, which end with NULL, and read
 * the JSON object that it prints. Its log goes to the terminal. @input is its standard input. If
 * @input is empty, the daemon inherits this command's standard input.
 * Returns an exit status. A failure is reported with @doing. */
int offline_ask(const struct cli *cli, const char *const *options, struct bytes input,
                const char *doing, json_t **ret_answer);
/* The same without a configuration. */
int offline_run(const struct cli *cli, const char *const *options, struct bytes input,
                const char *doing, json_t **ret_answer);

/* After a restore or a recovery: say that rotations will skip numbers. */
void offline_say_skips(const struct cli *cli);

#endif
