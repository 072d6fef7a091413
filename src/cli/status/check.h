/* `quadhsm cluster check`, whose output and exit status follow the guidelines of the Monitoring
 * Plugins. Thread: one. */
#ifndef QH_CLI_STATUS_CHECK_H
#define QH_CLI_STATUS_CHECK_H

#include "cli/core/cli.h"

extern const struct option_spec check_options[];
/* Returns an enum check_status. */
int check_run(struct cli *cli);
/* Print why nothing could be checked. Returns CHECK_UNKNOWN. */
int check_unknown(const struct output *output, const char *why);

#endif
