/* Runs the throw-away node of `quadhsm backup drill`. One process restores the backup (restore.h),
 * starts the node from the files that it has written, checks the keys (hsm/drill/key_check.h),
 * waits until the node leads, and ends.
 *
 * The node has no socket (node.isolated), and the kernel refuses it any (syscalls.h). Its unlock
 * key is a file in locked memory, which seals the master key and the node's TLS key. Nothing opens
 * the data directory after the process has ended, however it ends. The command removes the folder.
 *
 * Thread: the first one, which becomes the control thread. */
#ifndef QH_NODE_RECOVERY_DRILL_H
#define QH_NODE_RECOVERY_DRILL_H

#include "node/request/node.h"

/* Make the empty @folder the working directory, and describe a node in it. From now on the process
 * ends with its parent. Errors: logged. Owns: node_config_free(). */
QH_RESULT drill_configure(const char *folder, struct node_config **ret_config);

/* Make the unlock key, after harden_process(). Errors: QH_ESYSTEM, logged. */
QH_RESULT drill_make_key(const struct node_config *config);

/* Check a started node whose loop has not run yet, and print the report as a JSON object. A bad key
 * is part of the report, not an error. Errors: QH_ETIMEOUT, QH_ENOMEM, QH_ESYSTEM, logged; QH_EIO.
 */
QH_RESULT drill_check(const struct node *node);

#endif
