/* Writes the folder with a resealed backup and its secrets. Each function reports its errors and
 * returns an exit status. Thread: one. */
#ifndef QH_CLI_BACKUP_RESEAL_FOLDER_H
#define QH_CLI_BACKUP_RESEAL_FOLDER_H

#include "cli/backup/reseal_job.h"

#define RESEAL_FOLDER_BACKUP "resealed.qhbackup" /* the only file with reseal_wish.like */
#define RESEAL_FOLDER_RECOVERY "recovery.txt"
#define RESEAL_FOLDER_RECOVERY_SHARES "recovery" /* instead; has share-1.txt and so on */
#define RESEAL_FOLDER_UNLOCK_SHARES "unlock-shares"
#define RESEAL_FOLDER_AUTHORITY "ca.crt"
#define RESEAL_FOLDER_AUDIT_KEY "audit.pub"
#define RESEAL_FOLDER_PASSWORD "so-password"

/* Write what @job has prepared for @input. The folder gets its name only after all its files were
 * read back from the disk, and the backup was restored in memory. Until then it is
 * "@folder.reseal-part", which the next call removes if the program was killed. This releases
 * input->restored.
 * @like_secret opens reseal_wish.like, or is NULL. */
int reseal_folder_write(struct cli *cli, const struct reseal_job *job, struct backup_input *input,
                        const struct secret *like_secret, const char *folder);

/* Read the new recovery secret from its file or its shares. Owns: secret_free(). */
int reseal_folder_read_secret(struct cli *cli, const char *folder, struct secret **ret_secret);

#endif
