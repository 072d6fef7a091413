/* Founds a lost cluster again from a backup. It turns an empty data directory into a node that is
 * the only member of a new generation and has the records of the backup. `quadhsm backup restore`
 * runs quadhsmd for this. The node must not run. */
#ifndef QH_NODE_RECOVERY_RESTORE_H
#define QH_NODE_RECOVERY_RESTORE_H

#include "base/err.h"
#include "config/node_config.h"
#include "hsm/restored.h"

/* @backup is the path of the file, or /dev/fd/N. The text of the recovery secret comes from
 * standard input.
 * @public_key is the audit key that the backup must come from, in hexadecimal, or NULL.
 * @passphrase_file is for a node that is unlocked by passphrase, else NULL. Slow.
 * Errors: QH_EINVAL, QH_EEXIST (there is already a node), QH_EPIN (wrong recovery secret),
 *         QH_ESIGNATURE (another cluster made the backup), QH_ECORRUPT, QH_EVERSION, QH_EPINRANGE,
 * those of reading and writing; each logged with what to do. After an error, nothing is left in the
 * data directory. */
QH_RESULT restore_new_cluster(const struct node_config *config, const char *backup,
                              const char *public_key, const char *passphrase_file,
                              struct restored_rank *ret_rank);

#endif
