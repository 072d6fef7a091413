/* Names a file beside another one, and makes a new name in a folder durable.
 *
 * Thread: any. */
#ifndef QH_NODE_DISK_PATH_H
#define QH_NODE_DISK_PATH_H

#include <stdbool.h>

#include "base/err.h"
#include "config/node_config.h"

/* The file "@name@suffix" in the folder that holds @path. If the file is not there, and the
 * subfolder node-keys has another owner than the folder, the file is in that subfolder. So a node
 * need not own the folder of its configuration. Errors: QH_ENOMEM. Owns: free(). */
QH_RESULT path_beside(const char *path, const char *name, const char *suffix, char **ret_path);

/* The node's file "NODE@suffix", in the folder of the key `state` or else beside the configuration.
 * Errors: QH_ENOMEM. Owns: free(). */
QH_RESULT path_in_state(const struct node_config *config, const char *suffix, char **ret_path);

/* Make the name of the new file or folder @path durable, by a sync of the folder that holds it.
 * Errors: QH_EIO, QH_ENOTFOUND, QH_ESYSTEM, QH_ENOMEM. */
QH_RESULT path_sync_name(const char *path);

/* Can this process make files beside @path? */
bool path_folder_is_writable(const char *path);

#endif
