/* Tells the owner what a reseal keeps and ends, before the confirmation. Prints nothing with
 * --json. Thread: one. */
#ifndef QH_CLI_BACKUP_RESEAL_PLAN_H
#define QH_CLI_BACKUP_RESEAL_PLAN_H

#include "cli/backup/reseal_job.h"

/* List the clients, users, credentials, partitions and settings, the last written first.
 * Owns: json_decref(). */
json_t *reseal_plan_rows(const struct reseal_job *job, const struct restored *backup);

/* Say what ends, and what a thief can still use. */
void reseal_plan_warn(const struct output *output, const struct directory *directory,
                      const struct reseal_wish *wish);

/* Print both, and what reseal_job_prepare() has found in @backup. */
void reseal_plan_show(const struct output *output, const struct reseal_job *job,
                      const struct restored *backup);

#endif
