/* Reads an audit trail from the cluster, or from a file that `quadhsm audit export` has made. A
 * file is "QHAUDIT2", then each block as wire_pack() makes it: its size, and the message. The
 * blocks of the cluster's trail come first, then those of each node's uses of keys. "QHAUDIT1" has
 * no uses. Thread: one. */
#ifndef QH_CLI_AUDIT_SOURCE_H
#define QH_CLI_AUDIT_SOURCE_H

#include "cli/core/cli.h"
#include "proto/audit.pb-c.h"

/* Handles one block. Returns an exit status; reading continues after EXIT_DONE. */
typedef int (*audit_take)(void *data, const Quadhsm__AuditBlock *block);

/* Read all blocks up to now, with the signed end. The caller must be logged in as security officer.
 * Waits a short time for events that are in no block yet, and counts those that remain without
 * a majority in *ret_pending. Returns an exit status. */
int audit_source_cluster(struct cli *cli, audit_take take, void *data, uint64_t *ret_pending);

/* Read the uses of keys at all nodes, one node after the other. A node that does not answer
 * is only reported. Uses before @since_unix_ms may be left out. */
int audit_source_usage(struct cli *cli, uint64_t since_unix_ms, audit_take take, void *data);

/* Read everything from a file. */
int audit_source_file(struct cli *cli, const char *path, audit_take take, void *data);

#define AUDIT_FILE_MAGIC "QHAUDIT2"
#define AUDIT_FILE_MAGIC_1 "QHAUDIT1"

#endif
