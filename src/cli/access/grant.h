/* Shows which partitions and roles a client may use, as text and as JSON. Thread: one. */
#ifndef QH_CLI_ACCESS_GRANT_H
#define QH_CLI_ACCESS_GRANT_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "proto/quadhsm.pb-c.h"

/* "web: cu; mail: po, co, cu", "all", "all: cu", or "none"; cut to fit. If @every_role is false,
 * partitions where the client may have every role appear without roles: "web, mail: cu". */
void access_text(const Quadhsm__ClientInfo *info, bool every_role, char *ret_text, size_t room);

/* [{"partition": "web", "roles": ["cu"]}, ...]; partition null means all partitions. */
json_t *access_json(const Quadhsm__ClientInfo *info);

#endif
