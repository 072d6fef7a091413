/* Keeps a random key in a file outside the data directory. Secrets in the data directory are sealed
 * with this key, so a copy of that directory is useless without the file.
 *
 * The file has 64 hex digits and a newline, and mode 0400. Its owner can also provide it, as a
 * file or a symbolic link, if only root and the node's user can read it. It is read as pasted text
 * (base/paste.h).
 *
 * The mode does not show who can read a file. systemd gives a credential to a service with an ACL,
 * whose mask shows as mode 0440, and Kubernetes gives a secret to a group. A group counts as
 * private if it is root's or one of this process's, and has no other user: none in its list of
 * members, and none in /etc/passwd with it as primary group.
 *
 * Thread: any. A lookup of a group may wait for a directory service. */
#ifndef QH_NODE_DISK_KEY_FILE_H
#define QH_NODE_DISK_KEY_FILE_H

#include "base/err.h"
#include "base/secret.h"

#define KEY_FILE_KEY_SIZE 32u /* bytes */

/* Errors: QH_ENOTFOUND, QH_EPERM (other users may read the file, or this user may not),
 *         QH_EMALFORMED, QH_EIO, QH_ENOMEM, QH_ESYSTEM. Other readers, a wrong content and a broken
 *         link are logged.
 * Owns:   secret_free(). */
QH_RESULT key_file_read(const char *path, struct secret **ret_key);

/* Create the file if it does not exist, then read it. The file and its name are synced to disk. An
 * existing file is never overwritten, and a crash never leaves a partial file.
 * Errors: as above, and QH_ENOSPACE. */
QH_RESULT key_file_obtain(const char *path, struct secret **ret_key);

#endif
