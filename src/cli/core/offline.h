/* Runs quadhsmd on this machine for commands that need libraft, which the command does not have.
 * The node must be stopped. Thread: one. */
#ifndef QH_CLI_CORE_OFFLINE_H
#define QH_CLI_CORE_OFFLINE_H

#include "base/bytes.h"
#include "cli/core/cli.h"

/* --config and --daemon, which the functions below read */
extern const struct option_spec recover_daemon_options[];
/* `quadhsm cluster recover` */
extern const struct option_spec recover_options[];
int recover_run(struct cli *cli);

/* Run quadhsmd with the configuration of --config and with @options, which end with NULL, and read
 * the JSON object that it prints. Its log goes to the terminal. @input is
 * its standard input. If @input is empty, the daemon inherits this command's standard input.
 * Errors: QH_ENOTFOUND (the daemon is not installed), QH_ESYSTEM, QH_EREFUSED (the daemon has
 * logged why). */
QH_RESULT recover_ask_daemon(const struct cli *cli, const char *const *options, struct bytes input,
                             json_t **ret_answer);
/* Report an error of recover_ask_daemon(). Returns an exit status. */
int recover_fail_daemon(struct cli *cli, enum qh_err err, const char *what);

#endif
