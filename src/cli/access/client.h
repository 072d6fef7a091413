/* The commands of `quadhsm client` that have a file of their own, and the texts for the partitions
 * and roles of a client. Thread: one. */
#ifndef QH_CLI_ACCESS_CLIENT_H
#define QH_CLI_ACCESS_CLIENT_H

#include "cli/core/cli.h"

/* `quadhsm client grant`, `deny`, `request` and `renew`. Each returns an exit status. */
int access_run_grant(struct cli *cli);
int access_run_deny(struct cli *cli);
int renewal_run_request(struct cli *cli);
int renewal_run_renew(struct cli *cli);

/* Read the options --role as bits 1 << Role. Returns an exit status. */
int access_read_roles(struct cli *cli, uint32_t *ret_roles);

/* "web: cu; mail: po, co, cu", "all", "all: cu", or "none"; cut to fit. If @every_role is false,
 * partitions where the client may have every role appear without roles: "web, mail: cu". */
void access_text(const Quadhsm__ClientInfo *info, bool every_role, char *ret_text, size_t room);

/* [{"partition": "web", "roles": ["cu"]}, ...]; partition null means all partitions. */
json_t *access_json(const Quadhsm__ClientInfo *info);

/* Warn if the revoked client @name was the last administrator that could be a partition's officer.
 * @before lists the clients before the revocation. */
void access_warn_revoked(const struct cli *cli, const char *name,
                         const Quadhsm__ClientInfoList *before);

/* Say which users wait for the gateway @name, which was just revoked, and return them as a list.
 * Returns JSON's null if that is not known. Owns: json_decref(). */
json_t *reassign_after_revoke(struct cli *cli, const char *name);
/* Say what the gateway @name, which was just enrolled, has of a predecessor, and what it lacks. */
void reassign_after_enroll(struct cli *cli, const char *name);

#endif
