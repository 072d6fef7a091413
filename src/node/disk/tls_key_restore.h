/* Creates a lost key file again for a node that is unlocked by passphrase, for example after the
 * data directory was restored on another machine. The node must not run. */
#ifndef QH_NODE_DISK_TLS_KEY_RESTORE_H
#define QH_NODE_DISK_TLS_KEY_RESTORE_H

#include "base/err.h"
#include "base/secret.h"
#include "config/node_config.h"

/* The first line of @passphrase_file is the node's passphrase. Slow.
 * Errors: QH_EINVAL (the node has no passphrase), QH_EPIN, those of reading and writing; logged. */
QH_RESULT tls_key_restore_run(const struct node_config *config, const char *passphrase_file);

/* Read the first line of the file @path, which may be a pipe.
 * Errors: QH_EPINRANGE (empty or too long), those of opening it, QH_ENOMEM, QH_ESYSTEM.
 * Owns:   secret_free(). */
QH_RESULT tls_key_restore_read_passphrase(const char *path, struct secret **ret_passphrase);

#endif
