/* Lets a command that root runs on a stopped node write files that the daemon can open. The process
 * becomes the daemon's user before it writes, so that an interruption also leaves no file of root.
 * For other users than root these functions do nothing.
 *
 * Thread: the only one of the process. */
#ifndef QH_NODE_DISK_OWNER_H
#define QH_NODE_DISK_OWNER_H

#include "base/err.h"
#include "config/node_config.h"

/* Become the owner of the node's data directory, for good. Read the operator's files before.
 * Errors: QH_EPERM; logged with what to do. */
QH_RESULT owner_become(const struct node_config *config);

/* The same for a node that does not exist yet. A missing data directory is created. Its owner is
 * that of the folder for the node's key files or, if that is root, that of its parent folder.
 * Errors: QH_EPERM, also if root owns the data directory and another user the folder for the key
 *         files; QH_ENOMEM, QH_EIO, ...; logged with what to do. */
QH_RESULT owner_become_new(const struct node_config *config);

#endif
