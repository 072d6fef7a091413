/* The commands for the users of revoked gateways, and what other commands say about these users.
 * Thread: one. */
#ifndef QH_CLI_ACCESS_REASSIGN_H
#define QH_CLI_ACCESS_REASSIGN_H

#include "cli/core/cli.h"

int reassign_run(struct cli *cli);         /* `gateway reassign` */
int reassign_run_revoked(struct cli *cli); /* `gateway revoked` */

/* Say which users wait for the gateway @name, which was just revoked, and return them as a list.
 * Returns JSON's null if that is not known. Owns: json_decref(). */
json_t *reassign_after_revoke(struct cli *cli, const char *name);
/* Say what the gateway @name, which was just enrolled, has of a predecessor, and what it lacks. */
void reassign_after_enroll(struct cli *cli, const char *name);

#endif
