/* Shows and changes which partitions and roles a client may use. Thread: one. */
#ifndef QH_CLI_ACCESS_GRANT_H
#define QH_CLI_ACCESS_GRANT_H

#include "cli/core/cli.h"

/* `quadhsm client grant` and `client deny`. Both return an exit status. */
int access_run_grant(struct cli *cli);
int access_run_deny(struct cli *cli);

/* "web: cu; mail: po, co, cu", "all", "all: cu", or "none"; cut to fit. If @every_role is false,
 * partitions where the client may have every role appear without roles: "web, mail: cu". */
void access_text(const Quadhsm__ClientInfo *info, bool every_role, char *ret_text, size_t room);

/* [{"partition": "web", "roles": ["cu"]}, ...]; partition null means all partitions. */
json_t *access_json(const Quadhsm__ClientInfo *info);

#endif
